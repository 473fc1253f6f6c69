package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_16;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.profiles.ProfileFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

@SuppressWarnings("NullAway.Init")
class AwsProfilesTest {
    @TempDir private Path directory;

    private ProfileFile credentials(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("credentials"), text);
        return AwsProfiles.read(file, directory.resolve("absent"));
    }

    private ProfileFile config(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("config"), text);
        return AwsProfiles.read(directory.resolve("absent"), file);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[default]\nAWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a:b=\n",
                "[default]\n  aws_access_key_id = id\n  # note\n  aws_secret_access_key = a:b=",
                " [default] # ours\naws_access_key_id: id\naws_secret_access_key: a:b=\n",
                "\uFEFF[default]\r\naws_access_key_id\u00A0= id\r\naws_secret_access_key=a:b= \r\n",
                "[DEFAULT]\naws_access_key_id=id\n[default]\naws_secret_access_key=a:b=\n"
            })
    void readsKeysAsTheyAreTyped(String text) throws IOException {
        assertThat(credentials(text).profile("default").orElseThrow().properties())
                .isEqualTo(Map.of("aws_access_key_id", "id", "aws_secret_access_key", "a:b="));
    }

    @Test
    void readsOnlyTheSectionsOfProfiles() throws IOException {
        ProfileFile profiles =
                config(
                        """
                        [plugins]
                        endpoint = awscli_plugin_endpoint
                        [preview]
                        cloudfront = true
                        [profile "dr"]
                        credential_process = vault read
                          --field=keys
                        [services own]
                        s3 =
                          endpoint_url = http://s3
                        """);

        assertThat(profiles.profiles()).containsOnlyKeys("dr");
        assertThat(profiles.profile("dr").orElseThrow().property("credential_process"))
                .contains("vault read --field=keys");
        assertThat(profiles.getSection("services", "own").orElseThrow().property("s3.endpoint_url"))
                .contains("http://s3");
    }

    @ParameterizedTest
    @CsvSource({
        "addressing_style = path, true",
        "s3 =|  addressing_style = path, true",
        "addressing_style = path|s3 =|  addressing_style = virtual, false",
        "region = eu, false"
    })
    void takesThePathStyleFromTheProfile(String lines, boolean pathStyle) throws IOException {
        var settings =
                new S3Settings(
                        new S3Address("backups", "", S3Options.NONE),
                        StoreSettings.DEFAULT,
                        Map.of(),
                        config("[default]\n" + lines.replace('|', '\n')));

        assertThat(settings.pathStyle()).isEqualTo(pathStyle);
    }

    @ParameterizedTest
    @CsvSource({
        "key = hunter2, 1, comes before the first section",
        "[default]||hunter2, 3, is neither",
        "[default]|key = a|KEY = hunter2, 3, repeats a setting",
        "[default]|region = a|  key = hunter2, 3, is indented more",
        "[default]|key =|  hunter2, 3, is indented under"
    })
    void namesTheFileAndTheLineButNoSecret(String lines, int line, String cause) {
        assertThatThrownBy(() -> credentials(lines.replace('|', '\n')))
                .hasMessageContaining(
                        "line %d of %s %s".formatted(line, directory.resolve("credentials"), cause))
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void readsATokenWithoutItsMarkAndLineBreak() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "a.b.c\r\n", UTF_16);

        assertThat(S3Credentials.token(file)).isEqualTo("a.b.c");
        assertThatThrownBy(() -> S3Credentials.token(directory.resolve("absent")))
                .hasMessageContaining(directory.resolve("absent").toString());
    }
}
