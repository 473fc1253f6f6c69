package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.stream.IntStream;

/// Checks that the advice for a refused write follows from the server's answer.
class S3RefusalTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "403 | AccessDenied | Access Denied | STORE_DENIED | grant s3:PutObject",
                "403 | AccessDenied | because no VPC endpoint policy allows | STORE_DENIED | grant"
                        + " s3:PutObject on arn:aws:s3:::backups/a in the VPC endpoint policy",
                "403 | AccessDenied | with an explicit deny in a resource-based policy |"
                        + " STORE_DENIED | Deny statement in the resource-based policy",
                "403 | AccessDenied | not authorized to perform: kms:Decrypt | STORE_DENIED | allow"
                        + " kms:Decrypt",
                "403 | AccessDenied | storage cap exceeded | STORE_FULL | raise the quota",
                "403 | AccessDenied | protected by object lock | STORE_DENIED | locks versions",
                "403 | UserSuspended | '' | STORE_DENIED | ask the provider",
                "403 | Unheard | '' | STORE_DENIED | look up",
                "403 | '' | '' | STORE_DENIED | not an S3 error",
                "401 | Unauthorized | '' | STORE_LOGIN_FAILED | credentials",
                "400 | KMS.DisabledException | '' | STORE_FAILED | key is enabled",
                "400 | InvalidStorageClass | '' | STORE_FAILED | --s3-storage-class",
                "400 | AuthorizationHeaderMalformed | expecting 'GRA' | STORE_MISSING | to GRA",
                "400 | AuthorizationHeaderMalformed | the Credential is mal-formed | STORE_FAILED |"
                        + " the cause is unknown",
                "308 | Moved | '' | STORE_MISSING | does not follow redirects",
                "413 | '' | '' | STORE_FAILED | size limit"
            })
    void adviceFollowsFromTheAnswer(
            int status, String code, String message, ErrorCode expected, String advice)
            throws Exception {
        String error =
                code.isEmpty()
                        ? "<html>Forbidden</html>"
                        : "<Error><Code>%s</Code><Message>%s %s</Message></Error>"
                                .formatted(code, "x".repeat(600), message);
        var server =
                LocalS3.serve(
                        IntStream.of(200, status).iterator()::nextInt,
                        List.of(LocalS3.EMPTY_LISTING, error).iterator()::next);

        try (var store = LocalS3.open(server.getAddress().getPort())) {
            assertThatThrownBy(() ->
                            store.put(
                                    new ObjectKey("a"),
                                    ObjectSource.of(new byte[1]),
                                    PutCondition.ALWAYS))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failed -> {
                                assertThat(failed.code()).isEqualTo(expected);
                                assertThat(failed.problem()).contains(code);
                                assertThat(failed.remedy().text()).contains(advice);
                                assertThat(failed.remedy().text().contains("grant "))
                                        .isEqualTo(advice.startsWith("grant "));
                            });
        } finally {
            server.stop(0);
        }
    }
}
