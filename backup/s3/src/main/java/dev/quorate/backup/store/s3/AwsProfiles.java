package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Remedy;
import dev.quorate.io.UserText;

import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileLocation;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads `~/.aws/credentials` and `~/.aws/config`. The SDK's parser rejects or ignores much that
/// the AWS CLI reads, so the SDK gets the files in a normal form.
final class AwsProfiles {
    /// The SDK skips any other name, and logs a warning.
    private static final String NAME = "[\\w/.%@:+-]+";

    private static final Pattern NAMED_SECTION =
            Pattern.compile("(profile|sso-session|services)\\s+([\"']?)(" + NAME + ")\\2");

    /// The files that the SDK no longer sees, or empty.
    private static List<Path> hidden = List.of();

    private AwsProfiles() {}

    /// Returns the credentials file and the configuration file of this process.
    static synchronized List<Path> files() {
        if (!hidden.isEmpty()) {
            return hidden;
        }
        return List.of(
                ProfileFileLocation.credentialsFilePath(),
                ProfileFileLocation.configurationFilePath());
    }

    /// Returns the profiles of this process.
    static ProfileFile own() {
        List<Path> files = files();
        ProfileFile profiles = read(files.getFirst(), files.getLast());
        hideFilesThatSdkRejects();
        return profiles;
    }

    private static boolean isReadable(Path file) {
        return Files.isRegularFile(file) && Files.isReadable(file);
    }

    /// Some parts of the SDK, such as its retry strategies, always parse the files themselves.
    private static synchronized void hideFilesThatSdkRejects() {
        try {
            var _ = ProfileFile.defaultProfileFile();
        } catch (RuntimeException _) {
            hidden = files();
            System.setProperty(ProfileFileSystemSetting.AWS_CONFIG_FILE.property(), "/dev/null");
            System.setProperty(
                    ProfileFileSystemSetting.AWS_SHARED_CREDENTIALS_FILE.property(), "/dev/null");
        }
    }

    /// Skips a file that is missing or unreadable.
    static ProfileFile read(Path credentials, Path config) {
        ProfileFile.Aggregator profiles = ProfileFile.aggregator();
        if (isReadable(credentials)) {
            profiles.addFile(read(credentials, ProfileFile.Type.CREDENTIALS));
        }
        if (isReadable(config)) {
            profiles.addFile(read(config, ProfileFile.Type.CONFIGURATION));
        }
        return profiles.build();
    }

    private static ProfileFile read(Path file, ProfileFile.Type type) {
        Map<String, Map<String, String>> sections = AwsProfileParser.parse(file, text(file));
        // Python adds the settings of [DEFAULT] to every other section.
        Map<String, String> inherited = sections.getOrDefault("DEFAULT", Map.of());
        var known = new LinkedHashMap<String, Map<String, String>>();
        sections.forEach((header, own) -> {
            var settings = new LinkedHashMap<>(inherited);
            settings.putAll(own);
            normalHeader(header, type).ifPresent(normal -> known.put(normal, settings));
        });

        var text = new StringBuilder();
        known.forEach((header, settings) -> {
            text.append("[%s]\n".formatted(header));
            settings.forEach((name, value) -> {
                if (name.matches(NAME)) {
                    text.append("%s = %s\n".formatted(name, value.replace("\n", "\n  ")));
                }
            });
        });
        return ProfileFile.builder().type(type).content(text.toString()).build();
    }

    /// Returns empty for a section that only the CLI uses, such as `[plugins]`.
    private static Optional<String> normalHeader(String header, ProfileFile.Type type) {
        if (type == ProfileFile.Type.CREDENTIALS) {
            return Optional.of(header).filter(name -> name.matches(NAME));
        }
        if (header.equals("default")) {
            return Optional.of("profile default");
        }
        Matcher named = NAMED_SECTION.matcher(header);
        if (!named.matches()) {
            return Optional.empty();
        }
        return Optional.of(named.group(1) + " " + named.group(3));
    }

    private static String text(Path file) {
        try {
            return UserText.read(file);
        } catch (IOException e) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot read the AWS profiles: " + ErrorText.of(e),
                    "Nothing was read or written.",
                    Remedy.check("correct " + file),
                    e);
        }
    }
}
