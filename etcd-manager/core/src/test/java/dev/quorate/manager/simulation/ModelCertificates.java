package dev.quorate.manager.simulation;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// A certificate stub that only counts side effects.
record ModelCertificates(SimulatedProcess program) implements MemberCertificates {
    private static final MemberFiles FILES =
            new MemberFiles(
                    new KeyPairDirectory(Path.of("/var/lib/sim/peer")),
                    new KeyPairDirectory(Path.of("/var/lib/sim/server")));

    @Override
    public void issue(String member, List<AlternativeName> names, TlsSettings tls, Instant now)
            throws IOException {
        effect("issue certificates of " + member);
    }

    private void effect(String what) throws IOException {
        try {
            var _ = program.<SimulatedProcess, IOException>effect(what, () -> program);
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public void enter(PlanStep.EnterCaPhase step, String cluster, TlsSettings tls, Instant now)
            throws IOException {
        effect("enter the CA phase " + step.phase());
    }

    @Override
    public MemberFiles of(String member) {
        return FILES;
    }

    @Override
    public void delete(String member) throws IOException {
        effect("delete certificates of " + member);
    }
}
