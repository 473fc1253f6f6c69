package dev.quorate.manager.release.install;

import com.google.common.io.Resources;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.http.HttpRoute;
import dev.quorate.io.Sha256;
import dev.quorate.io.UserText;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/// Downloads etcd's official release archives from GitHub or a mirror.
final class OfficialArchive implements BinarySource {
    private static final String OFFICIAL = "https://github.com/etcd-io/etcd/releases/download";
    private static final String MIRROR = "QUORATE_ETCD_MIRROR";
    private static final String PINS = "QUORATE_ETCD_SHA256SUMS";
    private static final Set<String> SCHEMES = Set.of("https", "http", "file");
    private static final int SUMS_BYTES_MAX = 64 << 10;
    private static final long ARCHIVE_BYTES_MAX = 256L << 20;

    private final Machine machine;
    private final Platform platform;

    OfficialArchive(Machine machine, Platform platform) {
        this.machine = machine;
        this.platform = platform;
    }

    @Override
    public ReleaseOrigin origin() {
        return ReleaseOrigin.OFFICIAL;
    }

    @Override
    public String title() {
        return "official release";
    }

    static String archiveName(EtcdVersion version, Platform platform) {
        return "etcd-v%s-%s.tar.gz".formatted(version, platform);
    }

    @Override
    public String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException, InterruptedException {
        if (platform.os().equals("darwin")) {
            throw new IOException("the macOS release is a zip archive, which is not supported");
        }
        var name = archiveName(version, platform);
        var folder = base() + "/v" + version + "/";
        progress.phase("Searching %s for etcd %s".formatted(base(), version));
        var pinned = pinned(name);
        var sums = pinned.isPresent() ? "the list of pinned digests" : folder + "SHA256SUMS";
        var expected = pinned.isPresent() ? pinned.get() : published(URI.create(sums), name);
        progress.phase("Downloading " + name);
        var archive = workspace.scratch().resolve(name);
        var address = URI.create(folder + name);
        var found = new Download(address, route(), progress).to(archive, ARCHIVE_BYTES_MAX);
        if (!found.equals(expected)) {
            // Falling back to the next source would hide possible tampering.
            throw ErrorCode.CHECKSUM_MISMATCH.error(
                    "checksum mismatch: %s has SHA-256 %s, but %s lists %s"
                            .formatted(address, found, sums, expected),
                    "The archive was not unpacked. Nothing was installed or changed.",
                    Remedy.check("run the command again")
                            .then(
                                    Remedy.check(
                                            "if it fails again, do not trust %s: set %s to another URL, or import the release:"
                                                    .formatted(base(), MIRROR)))
                            .then(Subcommand.ETCD_INSTALL.with(version, "--from", "FILE")));
        }
        progress.phase("Unpacking " + name);
        ArchiveUnpacker.unpack(archive, workspace.release());
        return address + " sha256:" + found;
    }

    /// Returns the operator's digest of an archive, or else the one that Quorate knows.
    private Optional<Sha256> pinned(String name) throws IOException {
        var file = machine.variable(PINS);
        var own = file.isPresent() ? UserText.read(Path.of(file.get())) : "";
        var known =
                Resources.toString(
                        Resources.getResource(OfficialArchive.class, "SHA256SUMS"),
                        StandardCharsets.UTF_8);
        return listed(own + "\n" + known, name, file.orElse(PINS));
    }

    private Sha256 published(URI sums, String name) throws IOException, InterruptedException {
        if (sums.getScheme().equals("http")) {
            throw new IOException(
                    "%s has no TLS, and no digest of %s is pinned; set %s to a local copy of the release's SHA256SUMS"
                            .formatted(MIRROR, name, PINS));
        }
        var text = new Download(sums, route(), ReleaseProgress.SILENT).text(SUMS_BYTES_MAX);
        return listed(text, name, sums.toString())
                .orElseThrow(() -> new IOException("%s does not list %s".formatted(sums, name)));
    }

    private static Optional<Sha256> listed(String text, String name, String source)
            throws IOException {
        for (var line : text.lines().toList()) {
            var fields = line.strip().split("\\s+\\*?", 2);
            if (fields.length == 2 && fields[1].equals(name)) {
                try {
                    return Optional.of(Sha256.parse(fields[0]));
                } catch (IllegalArgumentException e) {
                    throw new IOException("%s is corrupt: %s".formatted(source, e.getMessage()), e);
                }
            }
        }
        return Optional.empty();
    }

    private HttpRoute route() {
        return HttpRoute.internet(machine.environment());
    }

    private String base() {
        var text = machine.variable(MIRROR).orElse(OFFICIAL).strip();
        try {
            var base = URI.create(text);
            if (base.getScheme() != null
                    && SCHEMES.contains(base.getScheme())
                    && base.getSchemeSpecificPart().startsWith("/")
                    && (base.getScheme().equals("file") || !text.contains("@"))
                    && base.getQuery() == null
                    && base.getFragment() == null) {
                return text.replaceFirst("/+$", "");
            }
        } catch (IllegalArgumentException _) {
            // The exception's message repeats the URL, which may contain a password.
        }
        throw ErrorCode.CONFIG_INVALID.error(
                MIRROR + " is not an https, http or file URL without a user or password",
                "Nothing was installed or changed.",
                Remedy.check(
                        "set it to the directory that contains the release directories (v3.6.18/), such as %s or file:///srv/etcd"
                                .formatted(OFFICIAL)));
    }
}
