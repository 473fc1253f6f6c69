package dev.quorate.backup.store.s3;

import software.amazon.awssdk.awscore.exception.AwsServiceException;

import java.util.Set;

/// Recognizes the responses of S3 and STS that ask for a retry. Such a request is repeated. If all
/// attempts fail, the store counts as unreachable, and neither the object nor the credentials are
/// blamed.
final class TransientErrors {
    /// These have the status 400 or 409. `ConditionalRequestConflict` is not among them, because a
    /// conditional write must first look at what the other writer has stored.
    private static final Set<String> CODES =
            Set.of(
                    "RequestTimeout",
                    "OperationAborted",
                    "PriorRequestNotComplete",
                    "KMS.ThrottlingException",
                    "IDPCommunicationError");

    private TransientErrors() {}

    static boolean includes(Throwable failure) {
        if (!(failure instanceof AwsServiceException response)) {
            return false;
        }
        int status = response.statusCode();
        if (status >= 500) {
            return status != 501;
        }
        return status == 408
                || response.isThrottlingException()
                || CODES.contains(S3Failures.code(response));
    }
}
