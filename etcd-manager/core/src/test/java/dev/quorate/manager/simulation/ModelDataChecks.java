package dev.quorate.manager.simulation;

import dev.quorate.manager.host.Host;
import dev.quorate.manager.observe.data.DataCheck;
import dev.quorate.manager.observe.data.DataDiagnosis;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Reads the data of model members, and stores the results for all processes.
final class ModelDataChecks implements DataDiagnosis.Results {
    private final Map<String, DataCheck> checks = new HashMap<>();

    DataDiagnosis diagnosis(World world, SimulatedProcess program, Host hosts) {
        DataDiagnosis.DataReader reader =
                (_, host, _) -> {
                    if (new ModelHosts(world, program).reach(host).hasCorruptData()) {
                        return Optional.of(
                                new DataCheck.Finding(
                                        DataCheck.Scope.DATABASE,
                                        "member/snap/db has damaged pages"));
                    }
                    return Optional.empty();
                };
        return new DataDiagnosis(
                new DataDiagnosis.OnHosts(hosts), reader, this, program, world::now);
    }

    @Override
    public Optional<DataCheck> dataCheck(String host) {
        return Optional.ofNullable(checks.get(host));
    }

    @Override
    public void writeDataCheck(String host, DataCheck check) {
        checks.put(host, check);
    }
}
