package dev.quorate.manager.simulation;

import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Forwards every call. Planted bugs override single methods.
class ForwardingHost implements Host {
    private final Host delegate;

    ForwardingHost(Host delegate) {
        this.delegate = delegate;
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        return delegate.inspect(host);
    }

    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        delegate.writeRecord(host, memberRecord);
    }

    @Override
    public void start(HostSpec host, LaunchSpec order) throws IOException, InterruptedException {
        delegate.start(host, order);
    }

    @Override
    public void stop(HostSpec host, Duration timeout) throws IOException, InterruptedException {
        delegate.stop(host, timeout);
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
        return delegate.quarantine(host, reason);
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        delegate.installData(host, preparedMember);
    }
}
