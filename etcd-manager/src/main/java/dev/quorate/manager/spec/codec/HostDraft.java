package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// A partially decoded host. An empty value was invalid and has already been reported.
record HostDraft(
        Section section,
        Optional<DnsLabel> name,
        Optional<HostAddress> address,
        String zone,
        Optional<Integer> clientPort,
        Optional<Integer> peerPort,
        Optional<DataDirectory> dataDir,
        Optional<SshTarget> ssh,
        boolean draining) {
    private static final String NAME_REMEDY = DnsLabel.REMEDY;
    private static final String ADDRESS_REMEDY =
            "use a plain IP address of this machine, for example 10.0.1.11";
    private static final String REMOTE_REMEDY =
            "use the server's IP address or DNS name, or set local: true for this machine";
    private static final HostAddress LOOPBACK = HostAddress.parse("127.0.0.1");
    private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    /// @param ssh the cluster's SSH settings
    static HostDraft read(
            Section host,
            HostDefaults common,
            SshTarget ssh,
            String cluster,
            Optional<LocalDefaults> chooser) {
        var name = host.require("name", SpecDecoder::label, NAME_REMEDY);
        var local =
                host.optional("local", Scalar::asBoolean, "use true or false")
                        .orElse(host.has("local") && !host.has("address"));
        if (local && host.has("ssh")) {
            host.refuse("ssh", "has no effect on a local host", "remove ssh or local");
        }
        var defaults =
                local && chooser.isPresent()
                        ? common.completed(
                                host,
                                () ->
                                        chooser.get()
                                                .of(
                                                        cluster,
                                                        name.map(DnsLabel::text)
                                                                .orElse("line-" + host.line())))
                        : common;
        var address =
                local
                        ? address(host)
                        : host.require(
                                "address", value -> HostAddress.parse(value.text()), REMOTE_REMEDY);
        var login =
                local
                        ? Optional.<SshTarget>empty()
                        : Optional.of(
                                SshDecoder.target(
                                        host.section("ssh", SectionSchema.HOST_SSH),
                                        new SshTarget(
                                                address.map(HostAddress::text).orElse(""),
                                                ssh.port(),
                                                ssh.user(),
                                                ssh.identityFile(),
                                                ssh.knownHosts())));
        var zone = host.optional("zone", HostDraft::zone, "use a short name, for example rack-a");
        return new HostDraft(
                host,
                name,
                address,
                zone.orElse(""),
                HostDefaults.port(host, "clientPort", defaults.clientPort()),
                HostDefaults.port(host, "peerPort", defaults.peerPort()),
                local || host.has("dataDir") || defaults.dataDir().isPresent()
                        ? dataDir(host, defaults)
                        : Optional.of(DataDirectory.parse("/var/lib/etcd/" + cluster)),
                login,
                host.optional("draining", Scalar::asBoolean, "use true or false").orElse(false));
    }

    /// Returns whether both hosts are this machine, or have the same address.
    boolean onSameMachine(HostDraft other) {
        return (ssh.isEmpty() && other.ssh.isEmpty())
                || (address.isPresent() && address.equals(other.address));
    }

    /// Returns the label for this host in messages about other hosts.
    String label() {
        return name.map(DnsLabel::text).orElse("the host on line " + section.line());
    }

    /// Rejects DNS names for this machine: `checkBindURLs` in etcd's `embed/config.go` requires an
    /// IP address.
    void rejectDnsName() {
        address.filter(mine ->
                        ssh.isEmpty() && mine.ip().isEmpty() && !mine.text().equals("localhost"))
                .ifPresent(mine ->
                        section.refuse(
                                "address",
                                Excerpt.of(mine.text())
                                        + " is a DNS name, but etcd can only listen on an IP"
                                        + " address or localhost",
                                ADDRESS_REMEDY));
    }

    /// Returns true if this host may use `port` on the other host's address. Both are on this
    /// machine, and a name may resolve to any of its addresses.
    boolean mayListenOn(int port, HostDraft other) {
        var samePort = Optional.of(port);
        var apart = address.flatMap(mine -> other.address().map(theirs -> !mine.mayBe(theirs)));
        return !apart.orElse(false) && (clientPort.equals(samePort) || peerPort.equals(samePort));
    }

    /// Returns true if either directory contains the other.
    boolean dataDirOverlaps(Path directory) {
        return dataDir.filter(mine -> mine.overlaps(directory)).isPresent();
    }

    HostSpec toSpec() {
        return new HostSpec(
                name.orElseThrow().text(),
                address.orElseThrow().text(),
                zone,
                ssh,
                clientPort.orElseThrow(),
                peerPort.orElseThrow(),
                new HostPath(dataDir.orElseThrow().path().toString()),
                draining);
    }

    HostSpec toExternal() {
        return ExternalSpec.host(name.orElseThrow().text(), address.orElseThrow().text(), ssh);
    }

    private static Optional<HostAddress> address(Section host) {
        return host.has("address")
                ? host.optional("address", value -> HostAddress.parse(value.text()), ADDRESS_REMEDY)
                : Optional.of(LOOPBACK);
    }

    private static Optional<DataDirectory> dataDir(Section host, HostDefaults defaults) {
        if (host.has("dataDir")) {
            return HostDefaults.dataDir(host);
        }
        if (defaults.dataDir().isEmpty() && !defaults.dataDirInvalid()) {
            host.refuse(
                    "dataDir",
                    "is missing, and spec.etcd has no default",
                    HostDefaults.DATA_DIR_REMEDY);
        }
        return defaults.dataDir();
    }

    private static String zone(Scalar value) {
        if (!ZONE.matcher(value.text()).matches()) {
            throw new IllegalArgumentException(
                    Excerpt.of(value.text())
                            + " must be 1 to 63 letters, digits, dots, hyphens or underscores");
        }

        value.refuseAmbiguity();
        return value.text();
    }
}
