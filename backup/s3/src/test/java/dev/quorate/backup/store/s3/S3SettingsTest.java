package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.profiles.ProfileFile;

import java.util.List;
import java.util.Map;

class S3SettingsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "https://ops:hunter@s3",
                "https://ops:hunter^@s3",
                "https://ops:1/hunter@s3",
                "ops:hunter@s3",
                "https://ops:hunter",
                "https://s3/#hunter",
                "https://hunter:99999"
            })
    void refusesUrlFromEverySourceWithoutRepeatingIt(String url) {
        for (String name :
                List.of(
                        "AWS_ENDPOINT_URL",
                        "AWS_ENDPOINT_URL_S3",
                        "AWS_ENDPOINT_URL_STS",
                        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                        "AWS_EC2_METADATA_SERVICE_ENDPOINT")) {
            expectRefusal(settings(Map.of(name, url), ""), name);
        }
        for (String property : List.of("endpoint_url", "ec2_metadata_service_endpoint")) {
            expectRefusal(settings(Map.of(), property + " = " + url), property);
        }
        for (String service : List.of("s3", "sts")) {
            String nested = "%s =\n  endpoint_url = %s".formatted(service, url);
            expectRefusal(settings(Map.of(), nested), service + ".endpoint_url");
            expectRefusal(
                    settings(Map.of(), "services = own\n[services own]\n" + nested),
                    service + ".endpoint_url");
        }
    }

    @Test
    void refusesEndpointWithQuery() {
        expectRefusal(
                settings(Map.of("AWS_ENDPOINT_URL", "https://s3/?token=hunter"), ""),
                "AWS_ENDPOINT_URL");
    }

    @Test
    void acceptsPathAndIgnoresOverriddenUrl() {
        var variables = Map.of("AWS_ENDPOINT_URL_S3", "https://s3/v1", "AWS_ENDPOINT_URL", "^");

        assertThat(settings(variables, "").endpoint())
                .map(S3Settings.Setting::value)
                .contains("https://s3/v1");
    }

    @Test
    void refusesSettingsThatASpecCannotRecord() {
        expectRefusal(
                settings(Map.of("AWS_ENDPOINT_URL", "http://169.254.169.254"), ""),
                "cannot use AWS_ENDPOINT_URL:");
        expectRefusal(settings(Map.of("AWS_REGION", "eu/1"), ""), "cannot use AWS_REGION:");
        expectRefusal(settings(Map.of("AWS_CA_BUNDLE", "a\tb"), ""), "cannot use AWS_CA_BUNDLE:");
    }

    private static void expectRefusal(S3Settings settings, String origin) {
        assertThatThrownBy(
                        () -> {
                            settings.endpoint();
                            settings.region();
                            settings.caFile();
                            var _ = settings.stsEndpoint();
                            settings.checkRoleUrls();
                        })
                .hasNoCause()
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> {
                            assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_INVALID);
                            assertThat(refusal.problem() + refusal.remedy())
                                    .startsWith(origin + " ")
                                    .doesNotContain("hunter");
                        });
    }

    private static S3Settings settings(Map<String, String> variables, String profile) {
        return new S3Settings(
                new S3Address("backups", "", S3Options.NONE),
                StoreSettings.DEFAULT,
                variables,
                ProfileFile.builder()
                        .type(ProfileFile.Type.CONFIGURATION)
                        .content("[default]\n" + profile)
                        .build());
    }
}
