package dev.quorate.app.adoption;

import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.AdoptedAccess;

import java.io.IOException;
import java.time.InstantSource;

/// The checks of an adopted cluster that open their own connections. A simulation replaces them.
public interface EtcdChecks {
    /// Runs the [ConnectionCheck].
    ConnectionCheck.Result connection(AdoptedAccess spec) throws InterruptedException;

    /// Runs the [KeyspaceCheck].
    ConnectionCheck.Result keyspace(
            AdoptedAccess spec, ConnectionCheck.Result found, ScratchDirectory scratch)
            throws IOException, InterruptedException;

    /// Connects to the real endpoints.
    record OverNetwork(InstantSource clock) implements EtcdChecks {
        @Override
        public ConnectionCheck.Result connection(AdoptedAccess spec) throws InterruptedException {
            return ConnectionCheck.run(spec, clock);
        }

        @Override
        public ConnectionCheck.Result keyspace(
                AdoptedAccess spec, ConnectionCheck.Result found, ScratchDirectory scratch)
                throws IOException, InterruptedException {
            return KeyspaceCheck.run(spec, found, scratch);
        }
    }
}
