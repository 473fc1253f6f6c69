package dev.quorate.cli.member;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.app.cluster.PauseRequest;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.DurationText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;

@Command(
        name = "maintenance",
        description =
                "Tell the daemon to leave a member alone for a while, whatever happens to it.",
        footer = "  quorate member maintenance dev-2 --for 2h -c dev")
public final class MemberMaintenanceCommand extends BaseCommand {
    @Parameters(paramLabel = "MEMBER", description = "Name, id or host of the member.")
    private String member = "";

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "For how long, such as 90s or 2h; at most 30d.")
    private @Nullable Duration duration;

    @Option(names = "--end", description = "End it now.")
    private boolean end;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var length = duration;
        if (end == (length != null)) {
            throw usageError("either --for DURATION or --end");
        }
        if (length != null && (length.isZero() || length.compareTo(Duration.ofDays(30)) > 0)) {
            throw usageError("--for: more than 0s, at most 30d");
        }
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            var view = cluster.observe(AppContext.PROBE_TIMEOUT);
            var at = MemberHosts.host(view, member, cluster.name());
            var name =
                    at.identity().map(DataOwner::member).or(() -> listed(view, at)).orElse(member);
            return length == null
                    ? instruction(terminal, cluster, "end the maintenance of %s".formatted(name))
                            .give(change, output, orders -> without(placed(orders, view), at, name))
                    : begin(terminal, cluster, view, at, name, length);
        }
    }

    private int begin(
            Terminal terminal,
            Cluster cluster,
            ClusterView view,
            HostView at,
            String name,
            Duration length)
            throws IOException {
        var instruction =
                instruction(
                        terminal,
                        cluster,
                        "leave %s alone for %s".formatted(name, new DurationText(length)));
        var now = instruction.now();
        var order = new Maintenance(name, caller().user(), now, now.plus(length));
        return instruction.give(change, output, orders -> with(placed(orders, view), at, order));
    }

    private PauseRequest instruction(Terminal terminal, Cluster cluster, String step) {
        return new PauseRequest(app(), terminal, cluster, "maintenance", step, "");
    }

    /// With the hosts as the specification calls them now: it may have been changed since.
    static Suspensions placed(Suspensions orders, ClusterView view) {
        var maintenance = new HashMap<>(orders.maintenance());
        for (var at : view.hosts()) {
            var member = at.identity().map(DataOwner::member).orElse("");
            orders.maintenance()
                    .forEach((host, order) -> {
                        if (order.member().equals(member) && !host.equals(at.host().name())) {
                            maintenance.remove(host, order);
                            maintenance.put(at.host().name(), order);
                        }
                    });
        }
        return new Suspensions(orders.pause(), maintenance);
    }

    private static Suspensions with(Suspensions orders, HostView at, Maintenance order) {
        var maintenance = new HashMap<>(orders.maintenance());
        maintenance.put(at.host().name(), order);
        return new Suspensions(orders.pause(), maintenance);
    }

    private static Optional<String> listed(ClusterView view, HostView at) {
        return view.members().stream()
                .filter(seen -> seen.host().filter(at::equals).isPresent())
                .map(seen -> seen.member().name())
                .filter(name -> !name.isEmpty())
                .findFirst();
    }

    private static Suspensions without(Suspensions orders, HostView at, String name) {
        var maintenance = new HashMap<>(orders.maintenance());
        maintenance.remove(at.host().name());
        maintenance.values().removeIf(order -> order.member().equals(name));
        return new Suspensions(orders.pause(), maintenance);
    }
}
