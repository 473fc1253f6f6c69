package dev.quorate.manager.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// A sequence of actions and their results, from the model or from real etcd.
///
/// @param seed the seed that generated the actions
/// @param initialMembers the number of initial members
/// @param slots the number of member slots
public record Recording(
        String version, long seed, int initialMembers, int slots, List<Step> steps) {
    /// The number of sequences per version that the full tier runs against real etcd.
    public static final int SAMPLE_COUNT = 11;

    public Recording {
        steps = List.copyOf(steps);
    }

    /// One action and its result.
    ///
    /// @param reply etcd's reply; empty if the action sends no request
    /// @param state the cluster state after it settled
    public record Step(ClusterAction action, String reply, String state) {
        String describe() {
            return action.describe() + " -> " + (reply.isEmpty() ? "" : reply + "; ") + state;
        }
    }

    /// Generates actions and runs them in the model.
    ///
    /// @return empty if the outcome in etcd is nondeterministic
    public static Optional<Recording> generate(String version, long seed) {
        return SequenceGenerator.of(version, seed);
    }

    /// Loads the results recorded from a real etcd version.
    public static List<Recording> load(String version) throws IOException {
        try (var stream = Recording.class.getResourceAsStream("recorded-" + version + ".txt")) {
            return parse(new String(requireNonNull(stream).readAllBytes(), UTF_8).lines().toList());
        }
    }

    /// Repeats the actions on a test cluster, stopping at the first different result.
    public Recording on(TestCluster bench) throws Exception {
        var made = new ArrayList<Step>();
        for (var step : steps) {
            var reply = bench.perform(step.action());
            made.add(new Step(step.action(), reply, bench.settle(step.state())));
            if (!made.getLast().equals(step)) {
                break;
            }
        }
        return new Recording(version, seed, initialMembers, slots, made);
    }

    /// Describes the first step whose results differ.
    ///
    /// @param own the label for this recording
    /// @param others the label for the other recording
    public Optional<String> difference(String own, Recording other, String others) {
        for (var i = 0; i < steps.size(); i++) {
            if (i >= other.steps.size() || !steps.get(i).equals(other.steps.get(i))) {
                return Optional.of(difference(i, own, other, others));
            }
        }
        return Optional.empty();
    }

    private String difference(int at, String own, Recording other, String others) {
        var text = new StringBuilder();
        text.append(head()).append('\n');
        for (var step : steps.subList(0, at)) {
            text.append("      ").append(step.describe()).append('\n');
        }
        text.append("  %s, step %d:%n".formatted(own, at))
                .append("      ")
                .append(steps.get(at).describe())
                .append("\n  %s:%n      ".formatted(others))
                .append(at < other.steps.size() ? other.steps.get(at).describe() : "nothing")
                .append('\n');
        return text.toString();
    }

    private String head() {
        return "%s seed %d: %d of %d bootstrapped".formatted(version, seed, initialMembers, slots);
    }

    /// Formats the recording for [#parse]: a header line, then one line per step.
    public String text() {
        return head()
                + "\n"
                + steps.stream()
                        .map(step -> "  " + step.describe() + "\n")
                        .collect(Collectors.joining());
    }

    /// Parses any number of recordings. Lines that start with `#` are comments.
    public static List<Recording> parse(List<String> lines) {
        var all = new ArrayList<Recording>();
        for (var line : lines) {
            if (line.startsWith("#") || line.isBlank()) {
                continue;
            }
            if (line.startsWith(" ")) {
                var last = all.removeLast();
                var steps = new ArrayList<>(last.steps);
                steps.add(step(line.strip()));
                all.add(
                        new Recording(
                                last.version, last.seed, last.initialMembers, last.slots, steps));
            } else {
                var words = line.split("[ :]+");
                all.add(
                        new Recording(
                                words[0],
                                Long.parseLong(words[2]),
                                Integer.parseInt(words[3]),
                                Integer.parseInt(words[5]),
                                List.of()));
            }
        }
        return all;
    }

    private static Step step(String line) {
        var sides = line.split(" -> ", 2);
        var words = sides[1].split("; ", 2);
        return sides[1].startsWith("members ")
                ? new Step(ClusterAction.parse(sides[0]), "", sides[1])
                : new Step(ClusterAction.parse(sides[0]), words[0], words[1]);
    }
}
