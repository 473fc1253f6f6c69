package dev.quorate.manager.simulation;

import java.util.Locale;

/// An action on a [TestCluster]. Slots count from 0, and the member in slot 0 is m1.
public sealed interface ClusterAction {
    /// Starts all initial members at once.
    record Bootstrap() implements ClusterAction {}

    record Add(int through, int place, boolean learner) implements ClusterAction {}

    record Promote(int through, int place) implements ClusterAction {}

    record Remove(int through, int place) implements ClusterAction {}

    record TransferLeadership(int through, int place) implements ClusterAction {}

    /// Writes one key.
    record Put(int through) implements ClusterAction {}

    /// Sends SIGKILL.
    record Kill(int place) implements ClusterAction {}

    /// Sends SIGTERM.
    record Stop(int place) implements ClusterAction {}

    /// Empties the data directory of a stopped member.
    record Wipe(int place) implements ClusterAction {}

    record Start(int place, Mode mode) implements ClusterAction {}

    /// Waits until connections are older than etcd's five-second health interval.
    record Wait() implements ClusterAction {}

    /// The way a member is started.
    enum Mode {
        /// With its existing data.
        AGAIN,
        /// Without data, with the current member list plus itself.
        EXISTING,
        /// Like [#EXISTING], with one other member missing from the list.
        SHORT,
        /// Without data, with the initial members and their token.
        NEW;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static String name(int place) {
        return "m" + (place + 1);
    }

    static int place(String name) {
        return Integer.parseInt(name.substring(1)) - 1;
    }

    /// Formats the action for [#parse].
    default String describe() {
        return switch (this) {
            case Bootstrap() -> "bootstrap";
            case Add(var through, var place, var learner) ->
                    "%s add %s %s"
                            .formatted(name(through), learner ? "learner" : "voter", name(place));
            case Promote(var through, var place) ->
                    "%s promote %s".formatted(name(through), name(place));
            case Remove(var through, var place) ->
                    "%s remove %s".formatted(name(through), name(place));
            case TransferLeadership(var through, var place) ->
                    "%s move-leader %s".formatted(name(through), name(place));
            case Put(var through) -> "%s put".formatted(name(through));
            case Kill(var place) -> "kill " + name(place);
            case Stop(var place) -> "stop " + name(place);
            case Wipe(var place) -> "wipe " + name(place);
            case Start(var place, var mode) -> "start %s %s".formatted(name(place), mode.word());
            case Wait() -> "wait";
        };
    }

    /// @throws IllegalArgumentException if the text is not an action
    static ClusterAction parse(String describe) {
        var words = describe.split(" ");
        return switch (words[0]) {
            case "bootstrap" -> new Bootstrap();
            case "wait" -> new Wait();
            case "kill" -> new Kill(place(words[1]));
            case "stop" -> new Stop(place(words[1]));
            case "wipe" -> new Wipe(place(words[1]));
            case "start" ->
                    new Start(place(words[1]), Mode.valueOf(words[2].toUpperCase(Locale.ROOT)));
            default -> request(place(words[0]), words);
        };
    }

    private static ClusterAction request(int through, String[] words) {
        return switch (words[1]) {
            case "add" -> new Add(through, place(words[3]), words[2].equals("learner"));
            case "promote" -> new Promote(through, place(words[2]));
            case "remove" -> new Remove(through, place(words[2]));
            case "move-leader" -> new TransferLeadership(through, place(words[2]));
            case "put" -> new Put(through);
            default -> throw new IllegalArgumentException(String.join(" ", words));
        };
    }
}
