package dev.quorate.manager.spec;

import dev.quorate.ShellText;

import java.nio.file.Path;

/// The unit and the files of a k3s or RKE2 server: as discovered, or else the product's defaults.
public record RancherServer(AdoptedAccess.InstallationKind installation, NodeLayout layout) {
    public boolean isK3s() {
        return installation == AdoptedAccess.InstallationKind.K3S;
    }

    public String program() {
        return installation.label();
    }

    /// Returns the name of the unit without `.service`.
    public String unit() {
        return layout.supervisor()
                .map(name -> name.replaceFirst("\\.service$", ""))
                .orElse(isK3s() ? "k3s" : "rke2-server");
    }

    /// Returns the shell line that stops etcd. RKE2's etcd pod outlives the unit.
    public String stopCommand() {
        return "systemctl stop " + unit() + (isK3s() ? "" : "; " + killPodsCommand());
    }

    /// Returns the command that ends RKE2's pods. It finds only those below `RKE2_DATA_DIR`.
    public String killPodsCommand() {
        return "RKE2_DATA_DIR=%s rke2-killall.sh".formatted(ShellText.quoted(dataDir().toString()));
    }

    public Path dataDir() {
        return layout.data().usual().orElse(Path.of("/var/lib/rancher", program()));
    }

    /// Returns the directory with `db`, `tls`, `cred` and `token`.
    public Path directory() {
        return dataDir().resolve("server");
    }

    /// Returns the file with the server token that encrypts the CA keys in etcd.
    public Path tokenFile() {
        return directory().resolve("token");
    }

    public Path configFile() {
        return layout.configFile().orElse(Path.of("/etc/rancher", program(), "config.yaml"));
    }

    public int joinPort() {
        return layout.joinPort().orElse(isK3s() ? 6443 : 9345);
    }
}
