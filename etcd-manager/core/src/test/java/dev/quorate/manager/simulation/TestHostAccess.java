package dev.quorate.manager.simulation;

import dev.quorate.Problem;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.HostSpec;

import java.util.List;
import java.util.Optional;

/// Hosts of a model, which have no logs and no v2 data.
public interface TestHostAccess extends Hosts {
    @Override
    default List<String> log(HostSpec host, int linesMax) {
        return List.of();
    }

    @Override
    default void rotateLog(HostSpec host) {}

    @Override
    default void purgeQuarantined(HostSpec host, String name) {
        throw new UnsupportedOperationException("purging is not modeled");
    }

    @Override
    default Optional<Problem> checkV2Store(HostSpec host, EtcdBinaries binaries) {
        return Optional.empty();
    }
}
