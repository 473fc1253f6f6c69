package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;

import java.util.HashMap;

/// Checks that chosen credentials are used or refused. In the tables, a semicolon ends a line of
/// the profiles, and the variables lack `AWS_`.
class S3CredentialsTest {
    private static final String KEYS = "aws_access_key_id=%s;aws_secret_access_key=secret;";

    /// No source in these tests needs the connection to STS.
    @SuppressWarnings("NullAway")
    private static S3Credentials credentials(String assignments, String profiles) {
        var variables = new HashMap<String, String>();
        for (String assignment : assignments.split(" ", -1)) {
            if (!assignment.isEmpty()) {
                String[] parts = assignment.split("=", 2);
                variables.put("AWS_" + parts[0], parts[1]);
            }
        }
        var settings =
                new S3Settings(
                        new S3Address("backups", "", S3Options.NONE),
                        StoreSettings.DEFAULT,
                        variables,
                        ProfileFile.builder()
                                .type(ProfileFile.Type.CONFIGURATION)
                                .content(profiles.replace(';', '\n'))
                                .build());
        return new S3Credentials(settings, null);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ''                              | [default];login_session=arn    | cannot log in with login_session
                    ''                              | [default];login_session=arn;aws_access_key_id=a | cannot log in with login_session
                    ''                              | [default];sso_session=corp     | cannot log in with sso_session
                    ''                              | [default];next_years_login=x   | cannot log in with next_years_login
                    ''                              | [default];source_profile=base  | cannot log in with source_profile
                    ''                              | [default];aws_secret_access_key=hunter2 | needs aws_access_key_id
                    PROFILE=absent                  | [default]                      | "absent" does not exist
                    PROFILE=default                 | ''                             | "default" does not exist
                    DEFAULT_PROFILE=absent          | [default]                      | "absent" does not exist
                    SHARED_CREDENTIALS_FILE=/absent | [default]                      | cannot read /absent
                    CONFIG_FILE=/absent             | ''                             | cannot read /absent
                    SECRET_ACCESS_KEY=hunter2       | ''                             | AWS_ACCESS_KEY_ID is not set
                    SESSION_TOKEN=hunter2           | ''                             | AWS_ACCESS_KEY_ID is not set
                    ACCESS_KEY=a SECRET_KEY=hunter2 | ''                             | AWS_ACCESS_KEY_ID is not set
                    ACCESS_KEY_ID=a                 | ''                             | AWS_SECRET_ACCESS_KEY is not set
                    ROLE_ARN=arn                    | ''                             | TOKEN_FILE is not set
                    WEB_IDENTITY_TOKEN_FILE=/token  | ''                             | AWS_ROLE_ARN is not set
                    """)
    void refusesWhatItCannotUse(String variables, String profiles, String problem) {
        S3Credentials credentials = credentials(variables, profiles);

        assertThat(S3Credentials.areGiven(credentials.settings())).isTrue();
        assertThatThrownBy(credentials::open)
                .hasMessageContaining(problem)
                .hasMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @CsvSource({
        "DEFAULT_PROFILE=one, ONE",
        "DEFAULT_PROFILE=one PROFILE=two, TWO",
        "PROFILE=one ROLE_ARN=arn, ONE"
    })
    void selectsTheProfileAsTheAwsCliDoes(String variables, String key) {
        String profiles =
                "[profile one];" + KEYS.formatted("ONE") + "[profile two];" + KEYS.formatted("TWO");

        assertThat(credentials(variables, profiles).open().resolveCredentials().accessKeyId())
                .isEqualTo(key);
    }

    @Test
    void ordinarySettingsLeaveTheRoleOfTheMachine() {
        String profile =
                "[default];region=eu-west-1;output=json;cli_pager=less;use_fips_endpoint=true;"
                        + "retry_mode=standard;s3=;  max_concurrent_requests=20;";

        assertThat(credentials("REGION=eu-west-1 CONFIG_FILE=/dev/null", profile).origin())
                .isEmpty();
    }

    @Test
    void roleOfTheInstanceNeverReplacesThatOfTheContainer() {
        assertThat(credentials("CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:1", "").open())
                .isInstanceOf(ContainerCredentialsProvider.class);
    }
}
