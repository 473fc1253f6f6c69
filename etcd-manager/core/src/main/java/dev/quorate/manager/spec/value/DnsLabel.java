package dev.quorate.manager.spec.value;

import java.util.regex.Pattern;

/// A cluster or host name that is safe in file names, DNS names, systemd unit names and arguments.
///
/// @param text 1 to 63 lowercase letters, digits and inner hyphens
public record DnsLabel(String text) {
    public static final String REMEDY =
            "use 1 to 63 lowercase letters, digits and inner hyphens, for example prod-1";

    private static final Pattern FORM = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
    private static final int LENGTH_MAX = 63;

    /// Leaves room for the hyphen and number in member names, which must be labels too.
    private static final int CLUSTER_LENGTH_MAX = 57;

    public DnsLabel {
        if (!FORM.matcher(text).matches()) {
            throw new IllegalArgumentException(problem(text));
        }
    }

    /// @throws IllegalArgumentException if the name is invalid
    public static DnsLabel parse(String text) {
        return new DnsLabel(text);
    }

    /// Parses the name of a new cluster.
    ///
    /// @throws IllegalArgumentException if the name is invalid
    public static DnsLabel ofNewCluster(String text) {
        var label = new DnsLabel(text);
        if (text.length() > CLUSTER_LENGTH_MAX) {
            throw new IllegalArgumentException(tooLong(text, CLUSTER_LENGTH_MAX));
        }
        return label;
    }

    /// Derives a name for a new cluster by appending a suffix, truncating `cluster` if necessary.
    ///
    /// @param suffix the suffix, including its hyphen
    public static String withSuffix(String cluster, String suffix) {
        var room = CLUSTER_LENGTH_MAX - suffix.length();
        return cluster.substring(0, Math.min(cluster.length(), room)) + suffix;
    }

    private static String tooLong(String text, int lengthMax) {
        return "%s is longer than %d characters".formatted(Excerpt.of(text), lengthMax);
    }

    /// Returns true if the text is a valid label.
    public static boolean isValid(String text) {
        return FORM.matcher(text).matches();
    }

    @Override
    public String toString() {
        return text;
    }

    private static String problem(String text) {
        if (text.isEmpty()) {
            return "the name is empty";
        }
        var shown = Excerpt.of(text);
        if (text.codePoints().anyMatch(each -> each > 127)) {
            return shown + " contains non-ASCII characters, possibly look-alikes";
        }
        if (text.length() > LENGTH_MAX) {
            return tooLong(text, LENGTH_MAX);
        }
        if (text.chars().anyMatch(each -> each >= 'A' && each <= 'Z')) {
            return shown + " contains uppercase letters";
        }
        if (text.startsWith("-") || text.endsWith("-")) {
            return shown + " starts or ends with a hyphen";
        }
        return shown + " contains characters other than a-z, 0-9 and hyphens";
    }
}
