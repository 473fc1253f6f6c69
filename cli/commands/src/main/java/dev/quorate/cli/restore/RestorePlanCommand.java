package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.app.recovery.InPlacePlan;
import dev.quorate.app.recovery.InPlacePlanner;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.UnreachableTarget;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.ManagedSpec;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Implements `quorate restore plan`.
@Command(
        name = "plan",
        description = {
            "Preview a restore: backup, duration, data loss and warnings",
            "Changes nothing, and needs no destination. With --as, it also shows how the new"
                + " cluster differs from the source. With --in-place, it shows the steps and the"
                + " changes that would be discarded. If the target cannot be restored, exits with"
                + " code 8 and shows the nearest points that can."
        },
        footer = {
            "  quorate restore plan -c prod --to-time now-15m",
            "  quorate restore plan -c prod --latest --in-place",
            "  quorate restore plan -c prod --latest --as prod-new -f prod-new.yaml",
            "  quorate restore plan -c prod --before-delete /config/users --to-file prod.db"
        })
@OverrideOptions.Checks({
    SafetyCheck.UNREACHABLE_HOSTS,
    SafetyCheck.SILENT_MEMBERS,
    SafetyCheck.V2_KEYS,
    SafetyCheck.AUTH_OFF,
    SafetyCheck.RETIRED_KEYS,
    SafetyCheck.DIFFERENT_DATA,
    SafetyCheck.PREFLIGHT
})
public final class RestorePlanCommand extends TargetCommand {
    @Option(
            names = "--inspect",
            description =
                    "Download the backup to count keys and leases and to list the required"
                            + " Kubernetes encryption keys. This is automatic up to 64 MiB.")
    private boolean inspect;

    @Mixin private InPlaceOptions given;

    @Override
    protected boolean isHarmless() {
        return true;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        rejectOptionsOfOtherDestinations();
        if (inPlace) {
            return planInPlace(given, this::printInPlace);
        }
        return planElsewhere();
    }

    private int printInPlace(InPlacePlanner planner, InPlacePlan plan, Remedy run) {
        var terminal = terminal();
        InPlaceFlow.printDryRun(
                services().inPlace().runFor(planner),
                plan,
                given.output.format,
                terminal,
                terminal::data);
        if (!given.output.format.document()) {
            terminal.next(run.withAll(inPlaceArguments(plan.preview().cluster())));
        }
        return ExitCode.DONE;
    }

    private List<String> inPlaceArguments(String cluster) {
        ParseResult parsed = spec.commandLine().getParseResult();
        var arguments = new ArrayList<>(List.of("--in-place"));
        // Other restores of a file name no cluster.
        if (parsed.hasMatchedOption("--from-file")) {
            arguments.addAll(List.of("-c", cluster));
        }
        for (String name : ONLY_IN_PLACE) {
            if (parsed.hasMatchedOption(name)) {
                for (String value : parsed.matchedOption(name).originalStringValues()) {
                    arguments.addAll(List.of(name, value));
                }
            }
        }
        return arguments;
    }

    private int planElsewhere() throws IOException, InterruptedException {
        var request = restore.request(services().clock().instant(), false, spec.commandLine());
        var terminal = terminal();
        try (var source =
                restore.open(
                        services(),
                        given.option,
                        given.store.address(spec.commandLine()),
                        given.identity,
                        given.trust,
                        given.history,
                        terminal)) {
            switch (source.service().preview(request, inspect, terminal)) {
                case RestoreService.Plan plan -> {
                    var next = runCommand(source.service(), plan);
                    terminal.print(
                            plan.preview(),
                            given.output.format,
                            _ -> {
                                RestoreView.plan(plan, terminal.verbose()).forEach(terminal::data);
                                terminal.next(next);
                            });
                }
                case UnreachableTarget unreachable -> {
                    terminal.print(unreachable, given.output.format, _ -> {});
                    throw new AfterOutputException(unreachable.error());
                }
            }
            return ExitCode.DONE;
        }
    }

    /// Returns the command that runs this plan: the same options, and whatever a run needs besides.
    private Remedy runCommand(RestoreService service, RestoreService.Plan plan) throws IOException {
        String name = service.sourceName();
        RestoreRequest request = plan.request();

        var options = RestoreOptions.repeated(spec.commandLine(), name, request.target());
        if (plan.restore().base().encryption().isPresent()) {
            options.putIfAbsent("--identity", List.of("--identity", "FILE"));
        }
        if (!(request.destination() instanceof RestoreRequest.Undecided)) {
            return RestoreOptions.runCommand(options);
        }
        if (!(plan.source().orElse(null) instanceof ManagedSpec managed)) {
            return RestoreOptions.runCommand(options).with("--to-file", name + "-restored.db");
        }
        if (!managed.onServers()) {
            return RestoreOptions.runCommand(options)
                    .with("--as", service.freeName(), "--local", managed.membersForNewCluster());
        }
        options.remove("--etcd-version");

        return RestoreOptions.runCommand(options)
                .with("--as", service.freeName(), "-f", "SPEC")
                .comment(
                        "SPEC is a spec file with this name, the new hosts and version "
                                + plan.restore().version());
    }
}
