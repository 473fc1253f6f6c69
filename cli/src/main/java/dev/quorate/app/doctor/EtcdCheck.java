package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;

/// Whether the etcd of new clusters is here. Nothing is fetched.
final class EtcdCheck {
    private EtcdCheck() {}

    static CheckResult run(EtcdReleases releases) throws IOException, InterruptedException {
        var version = EtcdVersion.DEFAULT;
        var check = "etcd";
        var limit = version + " here";
        var remedy = "quorate etcd install " + version;
        try {
            var found = releases.find(version);
            if (found.isEmpty()) {
                return new CheckResult(
                        check, CheckStatus.WARNING, "not here; fetched when needed", limit, remedy);
            }
            found.get().verify();
            return CheckResult.good(
                    check,
                    "%s: %s".formatted(found.get().origin().label(), found.get().directory()),
                    limit);
        } catch (OperatorException unusable) {
            return new CheckResult(
                    check, CheckStatus.BAD, unusable.problem(), limit, unusable.remedy());
        }
    }
}
