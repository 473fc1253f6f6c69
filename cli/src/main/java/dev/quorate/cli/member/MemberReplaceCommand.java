package dev.quorate.cli.member;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.Journal.Operation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.Optional;

@Command(
        name = "replace",
        description = {
            "Replace a member by a new one with a new id.",
            "A member whose data is gone goes first; one that still serves goes last, if a host is"
                    + " free."
        },
        footer = "  quorate member replace dev-2 -c dev")
public final class MemberReplaceCommand extends BaseCommand {
    @Parameters(paramLabel = "MEMBER", description = "Name or id of the member.")
    private String member = "";

    @Option(
            names = "--with",
            paramLabel = "HOST",
            description = "The host of the new member (default: the victim's own, or a free one).")
    private @Nullable String with;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            ClusterOperation.prepare(terminal, cluster, change);
            var asked = asked(cluster);
            var command =
                    "member replace %s %s-c %s"
                            .formatted(
                                    member,
                                    with == null ? "" : "--with " + with + " ",
                                    cluster.name());
            return new ClusterOperation(
                            app(), terminal, cluster, asked.replacing(), asked.wanted(), command)
                    .run(change, output, () -> terminal.confirm(change, "Replace " + member));
        }
    }

    /// @param wanted the specification, with a place for the successor where it needs another
    private record Asked(Intent replacing, ClusterSpec wanted) {}

    /// An interrupted replacement of this member goes on, even when the member is gone by now.
    private Asked asked(Cluster cluster) throws IOException, InterruptedException {
        var unfinished = cluster.state().journal().open();
        if (unfinished.isPresent()
                && unfinished.get().intent() instanceof Intent.Replace begun
                && cluster.names(begun.victim()).contains(member)) {
            requireSameHost(cluster, begun);
            return new Asked(begun, cluster.spec());
        }
        if (with != null) {
            MemberHosts.requireKnown(cluster.spec(), with, "--with", spec.commandLine());
        }
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        var replaced = replacedLast(cluster);
        if (replaced.isPresent()
                && view.membership().isPresent()
                && view.member(replaced.get().victim()).isEmpty()) {
            return new Asked(replaced.get(), cluster.spec());
        }
        var victim = MemberHosts.member(view, member, cluster.name());
        if (with != null && victim.host().filter(at -> at.host().name().equals(with)).isEmpty()) {
            MemberHosts.requireVacant(view, with, cluster.name());
        }
        return new Asked(
                new Intent.Replace(victim.member().id(), Optional.ofNullable(with)),
                with == null && needsAnotherPlace(victim)
                        ? LocalHostAllocator.withSpare(app(), cluster.spec(), view)
                        : cluster.spec());
    }

    private void requireSameHost(Cluster cluster, Intent.Replace begun) {
        if (with != null && !begun.onto().equals(Optional.of(with))) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.OTHER_RESTORE_PENDING,
                    "%s is being replaced already, and not by one on %s".formatted(member, with),
                    "Nothing was changed.",
                    "finish that first: quorate member replace %s %s-c %s"
                            .formatted(
                                    member,
                                    begun.onto().map(host -> "--with " + host + " ").orElse(""),
                                    cluster.name()));
        }
    }

    /// One that serves keeps its own until its successor has its vote; one on a dead disk leaves
    /// none behind.
    private static boolean needsAnotherPlace(MemberView victim) {
        return victim.healthy() || victim.host().filter(HostView::reusable).isEmpty();
    }

    /// The last change, if it replaced this member: a command that was ended when all was done is
    /// typed again, and finds nothing left to do. Renewals of certificates, which the daemon begins
    /// by itself, are none.
    private Optional<Intent.Replace> replacedLast(Cluster cluster) throws IOException {
        var last =
                cluster.state().journal().operations().reversed().stream()
                        .filter(Operation::planned)
                        .findFirst()
                        .map(Operation::intent);
        return last.isPresent()
                        && last.get() instanceof Intent.Replace replaced
                        && cluster.names(replaced.victim()).contains(member)
                ? Optional.of(replaced)
                : Optional.empty();
    }
}
