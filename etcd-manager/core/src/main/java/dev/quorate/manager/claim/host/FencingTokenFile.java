package dev.quorate.manager.claim.host;

import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.spec.HostSpec;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/// Keeps the fencing token of a cluster's manager next to a data directory on this machine.
///
/// @param files returns the path of the token of a host
public record FencingTokenFile(Function<HostSpec, Path> files, Claimant manager) {
    private static final Logger LOG = LoggerFactory.getLogger(FencingTokenFile.class);

    public Optional<FencingToken> read(HostSpec host) throws IOException {
        Path file = files.apply(host);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        return FencingToken.parse(Files.readString(file, StandardCharsets.ISO_8859_1));
    }

    /// @throws OperatorException if the manager does not admit the recorded fencing token
    public void claim(HostSpec host) throws IOException {
        Optional<FencingToken> recorded = read(host);
        if (recorded.isPresent()) {
            manager.require(ObservedToken.onHost(host.name(), recorded.get()));
        }
        FencingToken own = manager.current().token();
        Path file = files.apply(host);
        if (recorded.equals(Optional.of(own)) || !Files.isDirectory(file.resolveSibling(""))) {
            return;
        }
        try {
            DurableFiles.replace(file, own.text().getBytes(StandardCharsets.ISO_8859_1));
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException | OperatorException failed) {
            // A member must be stoppable on a full or read-only disk.
            LOG.debug("cannot record the claim on host {}", host.name(), failed);
        }
    }
}
