package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;

class StagedMembersTest {
    private final List<String> made = new ArrayList<>();
    private final RestoredData tool =
            new RestoredData() {
                @Override
                public Path prepare(String member, NewCluster formed, Path near) {
                    made.add(member);
                    return near.resolve(member);
                }

                @Override
                public void delete(String member, Path near) {}
            };

    @Test
    void uploadsToAllHostsAtOnceAndPreparesAgainOnlyForARepeatedStep(@TempDir Path root)
            throws Exception {
        ManagedSpec spec =
                new LocalClusterSpec(
                                (_, _) ->
                                        List.of(
                                                new PortPair(1, 2),
                                                new PortPair(3, 4),
                                                new PortPair(5, 6)),
                                Set.of())
                        .create("prod", 3, EtcdVersion.DEFAULT, root);
        var uploads = new CyclicBarrier(3, () -> made.add("uploaded"));
        var hosts =
                (Host)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {Host.class},
                                (_, _, _) -> uploads.await(1, TimeUnit.MINUTES));
        StagedMembers staged =
                new StagedMembers(tool, spec, hosts, FanOut.threads(3))
                        .atFirstStep(Placement.initial(spec));

        for (String member : List.of("prod-1", "prod-2", "prod-3", "prod-2")) {
            assertThat(
                            staged.prepare(
                                    member,
                                    new NewCluster(List.of(), new Incarnation("token")),
                                    root))
                    .hasFileName(member);
        }

        assertThat(made).containsExactly("prod-1", "prod-2", "prod-3", "uploaded", "prod-2");
    }
}
