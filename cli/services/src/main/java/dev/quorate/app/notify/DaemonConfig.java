package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.codec.DurationRange;
import dev.quorate.manager.spec.codec.LabelsFormat;
import dev.quorate.manager.spec.codec.SpecFile;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.yaml.CharacterCheck;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.ProblemCollector.TooManyProblemsException;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The contents of `daemon.yaml` in the state directory.
///
/// @param labels added to every alert
/// @param massDeletions whether a mass deletion causes a notification
public record DaemonConfig(
        List<Channel> channels,
        Map<String, String> labels,
        Optional<RunbookUrl> runbookUrl,
        boolean massDeletions,
        Optional<Heartbeat> heartbeat,
        DaemonOptions options) {
    public static final String FILE = "daemon.yaml";

    /// Applies if there is no file.
    public static final DaemonConfig NONE =
            new DaemonConfig(
                    List.of(),
                    Map.of(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    DaemonOptions.NONE);

    private static final SectionSchema ROOT =
            schema(
                    FILE,
                    "notifications",
                    "labels",
                    "runbookUrl",
                    "massDeletions",
                    "heartbeat",
                    "listen",
                    "identities",
                    "tls",
                    "logFormat");
    private static final SectionSchema CHANNEL =
            schema("notifications[]", "slack", "webhook", "alertmanager", "command");
    private static final Field.Rule<ReceiverUrl> URL = value -> ReceiverUrl.parse(value.text());
    private static final String URL_REMEDY = "use a URL such as \"https://hooks.example.com/etcd\"";
    private static final String CHANNEL_REMEDY =
            "give each list item one of slack, webhook, alertmanager and command";

    /// The URL of a dead man's switch, and the interval between calls.
    public record Heartbeat(ReceiverUrl url, Duration every) {}

    /// Reads the file. A missing or empty file configures nothing.
    ///
    /// @throws dev.quorate.OperatorException with the position of each problem
    public static DaemonConfig read(Path stateDirectory) {
        var file = stateDirectory.resolve(FILE);
        if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            return NONE;
        }
        var problems = new ProblemCollector(file.toString());
        var truncated = false;
        try {
            var config =
                    new SpecFile(file, problems)
                            .read()
                            .filter(text -> CharacterCheck.passes(text, problems))
                            .flatMap(text -> YamlDocument.read(text, problems))
                            .map(root -> decode(root, problems));
            if (problems.isEmpty()) {
                return config.orElse(NONE);
            }
        } catch (TooManyProblemsException _) {
            truncated = true;
        }
        throw new SpecResult.Invalid(file.toString(), problems.sorted(), truncated).toException();
    }

    /// Returns the text of the file with other options, and with all other lines unchanged.
    ///
    /// @return empty if the file is a link, or has a layout that cannot be edited by line
    public Optional<String> edited(Path file, DaemonOptions wanted) throws IOException {
        var text = Files.exists(file) ? UserText.read(file) : "";
        for (var line : wanted.lines()) {
            if (!options.lines().contains(line)) {
                var old = "(?m)^" + line.split(":", 2)[0] + ":.*\\R?([ -].*\\R?)*";
                text = text.replaceFirst(old, "").replaceFirst("(?<=.)\\z", "\n") + line + "\n";
            }
        }
        var problems = new ProblemCollector(FILE);
        var result = YamlDocument.read(text, problems).map(root -> decode(root, problems));
        var valid = problems.isEmpty() && result.orElse(NONE).options.equals(wanted);
        if (!valid || Files.isSymbolicLink(file)) {
            return Optional.empty();
        }
        return Optional.of(text);
    }

    private static DaemonConfig decode(YamlNode node, ProblemCollector problems) {
        if (!(node instanceof YamlNode.Mapping mapping)) {
            if (!(node instanceof YamlNode.Scalar scalar && scalar.isNull())) {
                problems.add(node.at(), "", "is not a mapping", "start it with notifications:");
            }
            return NONE;
        }
        var root = Section.of(problems, "", node.at(), mapping, ROOT);
        var channels = new ArrayList<Channel>();
        if (root.has("notifications")) {
            root.requireSections("notifications", CHANNEL, CHANNEL_REMEDY)
                    .orElse(List.of())
                    .forEach(item -> channels(item).forEach(channels::add));
        }
        if (root.has("notifications") && channels.isEmpty() && problems.isEmpty()) {
            root.refuse("notifications", "has no channel", CHANNEL_REMEDY);
        }
        return new DaemonConfig(
                channels.stream().distinct().toList(),
                root.field("labels").map(LabelsFormat::read).orElse(Map.of()),
                runbookUrl(root),
                root.optional("massDeletions", YamlNode.Scalar::asBoolean, "use true or false")
                        .orElse(false),
                root.section("heartbeat", schema("heartbeat", "url", "every"))
                        .flatMap(DaemonConfig::heartbeat),
                DaemonOptions.decode(root));
    }

    private static List<Channel> channels(Section item) {
        var channels = new ArrayList<Channel>();
        item.section("slack", schema("slack", "url"))
                .flatMap(slack -> slack.require("url", URL, "use the URL of an incoming webhook"))
                .ifPresent(url -> channels.add(new Channel.Slack(url)));
        item.section("webhook", schema("webhook", "url"))
                .flatMap(webhook -> webhook.require("url", URL, URL_REMEDY))
                .ifPresent(url -> channels.add(new Channel.Webhook(url)));
        var urls = "list each instance, for example [\"http://alertmanager.example.com:9093\"]";
        item.section("alertmanager", schema("alertmanager", "urls"))
                .flatMap(alertmanager -> alertmanager.requireList("urls", URL, urls))
                .orElse(List.of())
                .forEach(url -> channels.add(new Channel.Alertmanager(url)));
        if (item.has("command")) {
            var remedy = "list a program and its arguments, for example [/usr/local/bin/page-me]";
            var command =
                    item.requireList("command", YamlNode.Scalar::text, remedy).orElse(List.of());
            // The daemon and a user's shell have different search paths and working directories.
            if (!command.isEmpty() && !command.getFirst().startsWith("/")) {
                item.refuse("command", "the program is not an absolute path", remedy);
            }
            channels.add(new Channel.Command(command));
        }
        return channels;
    }

    /// Returns this configuration with the labels of a cluster's spec, which take precedence.
    DaemonConfig forCluster(StoredClusterState state) {
        var all = new TreeMap<>(labels);
        try {
            SpecReader.readPublished(UserText.read(state.specFile()))
                    .ifPresent(spec -> all.putAll(spec.policies().labels()));
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // The alert about an unreadable state must still be sent.
            return this;
        }
        return new DaemonConfig(channels, all, runbookUrl, massDeletions, heartbeat, options);
    }

    private static Optional<RunbookUrl> runbookUrl(Section root) {
        var remedy = "use a URL such as \"https://docs.example.com/reference/conditions.html\"";
        return root.optional("runbookUrl", value -> RunbookUrl.parse(value.text()), remedy);
    }

    private static Optional<Heartbeat> heartbeat(Section section) {
        var range = new DurationRange(DurationText.parse("1s"), DurationText.parse("1d"));
        var every = section.optional("every", range, "use a duration such as 1m");
        return section.require("url", URL, URL_REMEDY)
                .map(url -> new Heartbeat(url, every.orElse(Duration.ofMinutes(1))));
    }

    static SectionSchema schema(String path, String... keys) {
        return new SectionSchema(path, List.of(keys));
    }
}
