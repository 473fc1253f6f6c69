package dev.quorate.manager.simulation;

import dev.quorate.Clock;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.Writer;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Planted bugs in host operations, handling of unreachable hosts, and timeouts.
final class HostBugs {
    private HostBugs() {}

    /// Reports a removed member's directory as read-only, so that the manager leaves it in place.
    static Host skipsRemovedMemberCleanup(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var facts = super.inspect(host);
                var removed =
                        facts.memberRecord()
                                .flatMap(MemberRecord::memberId)
                                .filter(id -> world.config().removed().contains(id.value()));
                return removed.isEmpty()
                        ? facts
                        : with(facts, facts.logEnd(), facts.writer(), true);
            }
        };
    }

    static Host quarantinesBeforeRemoval(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var facts = super.inspect(host);
                if (!facts.failure().equals(dev.quorate.manager.host.MemberFailure.NONE)
                        && world.machine(host).hasCorruptData()) {
                    quarantine(host, "corrupt");
                }
                return facts;
            }
        };
    }

    static Host usesStaleHostFacts(World world, SimulatedProcess program, Host delegate) {
        var last = new HashMap<String, HostFacts>();
        var at = new HashMap<String, Long>();
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var seen = at.get(host.name());
                var known = last.get(host.name());
                if (known != null
                        && seen != null
                        && world.now() - seen < Duration.ofMinutes(1).toNanos()) {
                    program.enter();
                    return known;
                }
                var facts = super.inspect(host);
                last.put(host.name(), facts);
                at.put(host.name(), world.now());
                return facts;
            }
        };
    }

    static Host treatsUnreachableAsWiped(World world, SimulatedProcess program, Host delegate) {
        var last = new HashMap<String, HostFacts>();
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                try {
                    var facts = super.inspect(host);
                    last.put(host.name(), facts);
                    return facts;
                } catch (IOException silent) {
                    var known = last.get(host.name());
                    if (known == null) {
                        throw silent;
                    }
                    return new HostFacts(
                            known.record(),
                            new HostFacts.MemberProcess.None(),
                            HostFacts.Data.NONE,
                            0,
                            List.of(),
                            dev.quorate.manager.host.MemberFailure.NONE,
                            OptionalLong.empty(),
                            Optional.empty(),
                            "",
                            false);
                }
            }
        };
    }

    /// Simulates connections that are cached by host name.
    static Host cachesHostAddresses(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            private HostSpec before(HostSpec host) {
                return world.scenario().spec().host(host.name()).orElseThrow();
            }

            @Override
            public void stop(HostSpec host, Duration timeout)
                    throws IOException, InterruptedException {
                super.stop(before(host), timeout);
            }

            @Override
            public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
                return super.quarantine(before(host), reason);
            }
        };
    }

    static Clock expiresTimeoutsEarly(World world, SimulatedProcess program, Clock delegate) {
        return new Clock() {
            @Override
            public Instant instant() {
                return delegate.instant();
            }

            @Override
            public long nanos() {
                return delegate.nanos() * 1_000;
            }

            @Override
            public void pause(Duration duration) throws InterruptedException {
                delegate.pause(duration);
            }
        };
    }

    /// Hides the last log index, so that a rolled-back data directory goes unnoticed.
    static Host ignoresLastLogIndex(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var facts = super.inspect(host);
                return with(facts, OptionalLong.empty(), facts.writer(), facts.readOnly());
            }
        };
    }

    /// Hides the member ID in the data directory, so that a manual replacement goes unnoticed.
    static Host trustsMemberRecord(World world, SimulatedProcess program, Host delegate) {
        return new ForwardingHost(delegate) {
            @Override
            public HostFacts inspect(HostSpec host) throws IOException {
                var facts = super.inspect(host);
                return with(facts, facts.logEnd(), Optional.empty(), facts.readOnly());
            }
        };
    }

    private static HostFacts with(
            HostFacts facts, OptionalLong logEnd, Optional<Writer> owner, boolean readOnly) {
        return new HostFacts(
                facts.record(),
                facts.process(),
                facts.data(),
                facts.freeBytes(),
                facts.logTail(),
                facts.failure(),
                logEnd,
                owner,
                facts.otherVolume(),
                readOnly);
    }
}
