package dev.quorate.manager.spec.value;

import dev.quorate.manager.spec.yaml.YamlNode;

import java.util.regex.Pattern;

/// The name of a cluster or host: what is safe at once as part of a file name, a DNS name, a unit
/// name and an argument.
///
/// @param text lower-case letters a-z, digits and inner hyphens, 1 to 63 characters
public record DnsLabel(String text) {
    public static final String REMEDY =
            "write 1 to 63 lower-case letters, digits and inner hyphens, for example prod-1";

    private static final Pattern FORM = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
    private static final int LENGTH_MAX = 63;

    /// The name of a member is a label too: that of its cluster, a hyphen and a number.
    private static final int CLUSTER_LENGTH_MAX = 57;

    /// @throws IllegalArgumentException with what is wrong
    public DnsLabel {
        if (!FORM.matcher(text).matches()) {
            throw new IllegalArgumentException(whatIsWrong(text));
        }
    }

    /// @throws IllegalArgumentException with what is wrong
    public static DnsLabel parse(String text) {
        return new DnsLabel(text);
    }

    /// The name of a cluster that is to be made.
    ///
    /// @throws IllegalArgumentException with what is wrong
    public static DnsLabel ofNewCluster(String text) {
        var label = new DnsLabel(text);
        if (text.length() > CLUSTER_LENGTH_MAX) {
            throw new IllegalArgumentException(tooLong(text, CLUSTER_LENGTH_MAX));
        }
        return label;
    }

    /// A name for a new cluster beside another: that one's, cut where it would be too long.
    ///
    /// @param ending with its hyphen
    public static String beside(String cluster, String ending) {
        var room = CLUSTER_LENGTH_MAX - ending.length();
        return cluster.substring(0, Math.min(cluster.length(), room)) + ending;
    }

    private static String tooLong(String text, int lengthMax) {
        return "%s is longer than %d characters".formatted(Excerpt.of(text), lengthMax);
    }

    /// Whether a text is such a name.
    public static boolean fits(String text) {
        return FORM.matcher(text).matches();
    }

    /// Reads a name that every reader of YAML takes for text.
    ///
    /// @throws IllegalArgumentException with what is wrong
    public static DnsLabel read(YamlNode.Scalar value) {
        var label = new DnsLabel(value.text());
        value.refuseAmbiguity();
        return label;
    }

    @Override
    public String toString() {
        return text;
    }

    private static String whatIsWrong(String text) {
        if (text.isEmpty()) {
            return "the name is empty";
        }
        var shown = Excerpt.of(text);
        if (text.codePoints().anyMatch(each -> each > 127)) {
            return shown + " has characters other than a-z, 0-9 and hyphens, perhaps look-alikes";
        }
        if (text.length() > LENGTH_MAX) {
            return tooLong(text, LENGTH_MAX);
        }
        if (text.chars().anyMatch(each -> each >= 'A' && each <= 'Z')) {
            return shown + " has upper-case letters";
        }
        if (text.startsWith("-") || text.endsWith("-")) {
            return shown + " begins or ends with a hyphen";
        }
        return shown + " has characters other than a-z, 0-9 and hyphens";
    }
}
