package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;

/// Checks that the default etcd version is installed and unmodified. Downloads nothing.
final class EtcdCheck {
    private EtcdCheck() {}

    static CheckResult run(EtcdReleases releases) throws IOException, InterruptedException {
        var version = EtcdVersion.DEFAULT;
        var check = "etcd";
        var limit = version + " installed";
        var remedy = Subcommand.ETCD_INSTALL.with(version);
        try {
            var found = releases.find(version);
            if (found.isEmpty()) {
                return new CheckResult(
                        check,
                        CheckStatus.WARNING,
                        "not installed; downloaded on first use",
                        limit,
                        remedy);
            }
            found.get().verify();
            return CheckResult.ok(
                    check,
                    "%s: %s".formatted(found.get().origin().label(), found.get().directory()),
                    limit);
        } catch (OperatorException unusable) {
            return new CheckResult(
                    check, CheckStatus.FAILED, unusable.problem(), limit, unusable.remedy());
        }
    }
}
