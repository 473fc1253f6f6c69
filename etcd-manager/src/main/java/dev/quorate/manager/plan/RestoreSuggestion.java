package dev.quorate.manager.plan;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;

import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Builds the restore commands that errors and diagnoses suggest.
public final class RestoreSuggestion {
    /// Matches a line with a command that reads keys and values from backups, up to its comment.
    private static final Pattern DECRYPTS =
            Pattern.compile(
                    "(?m)^(?:next:)? *quorate (?:restore|kube|dr (?:recover-quorum|drill)|backup"
                            + " (?:find|log|export|verify(?=.*--level)))(?!.*--from-file).*?"
                            + " (?:-c|--cluster)[ =]([a-z0-9-]+).*?(?=$|  #)");

    private static final String IDENTITY = " --identity FILE";

    private RestoreSuggestion() {}

    /// Adds `--identity FILE` to the commands of a remedy that need it.
    public static String withIdentity(String remedy, ClusterSpec spec) {
        return withIdentity(remedy, _ -> !spec.backup().recipients().isEmpty());
    }

    /// @param encrypted whether the backups of the named cluster are encrypted
    public static String withIdentity(String remedy, Predicate<String> encrypted) {
        return DECRYPTS.matcher(remedy)
                .replaceAll(command ->
                        command.group().contains(" --identity") || !encrypted.test(command.group(1))
                                ? "$0"
                                : "$0" + IDENTITY);
    }

    /// @param options the user's own `--identity` options, each preceded by a space
    public static String withIdentity(String remedy, String options) {
        return DECRYPTS.matcher(withIdentity(remedy, _ -> true))
                .replaceAll(command ->
                        Matcher.quoteReplacement(command.group().replace(IDENTITY, options)));
    }

    /// Returns the command that plans a restore of the latest point. For a cluster on servers it
    /// has no destination, because only the operator knows the new hosts; the plan explains them.
    public static String latest(ClusterSpec spec) {
        return "quorate restore plan -c %s --latest%s%s"
                .formatted(
                        spec.name(),
                        spec.onServers()
                                ? ""
                                : " --as %s --local %d"
                                        .formatted(
                                                DnsLabel.withSuffix(spec.name(), "-new"),
                                                spec.membersForNewCluster()),
                        spec.backup().recipients().isEmpty() ? "" : IDENTITY);
    }
}
