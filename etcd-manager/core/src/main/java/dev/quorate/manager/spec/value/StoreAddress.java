package dev.quorate.manager.spec.value;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The location of a backup store, from the spec or `--store`. Parsing does not check that the
/// location exists.
///
/// Code outside a store asks an address about a behavior, and never about its kind.
public sealed interface StoreAddress permits StoreAddress.Directory, S3Address, AzureAddress {
    /// The unit of an object store that has versioning and locks.
    ///
    /// @param server empty for the provider's default
    record Bucket(String name, Optional<URI> server) {}

    /// Copies a file from another machine, and returns the copy.
    interface FileCopier {
        Path copy(Path file) throws InterruptedException;
    }

    /// Parses an address without options. A directory is not percent-decoded.
    ///
    /// @throws OperatorException (bad input) if the address is invalid
    static StoreAddress parse(String text) {
        return StoreAddressParser.address(text);
    }

    /// Parses the result of [#settings], and ignores other names.
    ///
    /// @throws OperatorException (bad input) if a setting is invalid
    static StoreAddress fromSettings(Map<String, String> settings) {
        return StoreAddressParser.address(settings);
    }

    /// Returns the [#arguments] by their names without dashes. A flag has the value `true`.
    default Map<String, String> settings() {
        var settings = new LinkedHashMap<String, String>();
        String name = "";
        for (String argument : arguments()) {
            if (argument.startsWith("--")) {
                name = argument.substring(2);
                settings.put(name, "true");
            } else {
                settings.put(name, argument);
            }
        }
        return settings;
    }

    /// Returns the file with the CAs of the store's server, unless those of the JDK apply.
    default Optional<Path> caFile() {
        return Optional.empty();
    }

    /// Replaces or removes the [#caFile] of an address that can have one.
    default StoreAddress withCaFile(Optional<Path> file) {
        return this;
    }

    /// Returns the settings that every machine needs besides the [#id] and the CAs. The record of a
    /// recovery kit has a digest of this text, so it must never change for an existing address.
    default String accessSettings() {
        return "null null";
    }

    /// Returns the address with or without path-style URLs, if its kind of store has that choice.
    default StoreAddress withPathStyle(boolean pathStyle) {
        return this;
    }

    /// Returns a unique identifier. It includes the endpoint, because buckets on different servers
    /// can have the same name.
    String id();

    /// Returns the command-line options that select this store.
    List<String> arguments();

    /// Returns the store's directory if it is on this machine, or mounted here.
    Optional<Path> directory();

    /// Returns whether using this store sends credentials to no new server: it is a directory, at a
    /// cloud provider's own endpoint, or on the server of a known store.
    default boolean hasNoOtherServerThan(List<StoreAddress> known) {
        Optional<URI> server = inBucket().flatMap(Bucket::server);
        return server.isEmpty()
                || known.stream()
                        .anyMatch(other -> other.inBucket().flatMap(Bucket::server).equals(server));
    }

    /// Returns whether the store is a service that other machines can reach too.
    default boolean isRemote() {
        return directory().isEmpty();
    }

    /// Returns whether traffic to the store leaves this machine without TLS.
    boolean isRemotePlaintext();

    /// Returns the bucket that contains the store, if there is one.
    Optional<Bucket> inBucket();

    /// Returns whether both addresses name the same bucket. They may omit its server.
    default boolean sharesBucketWith(StoreAddress other) {
        return getClass() == other.getClass()
                && inBucket().isPresent()
                && inBucket().map(Bucket::name).equals(other.inBucket().map(Bucket::name));
    }

    /// Takes the omitted settings for new objects from an earlier address of the same bucket.
    default StoreAddress writingAs(StoreAddress earlier) {
        return this;
    }

    /// Returns the address with which this machine reaches a remote store that another machine has
    /// configured. It refers to no file and no credentials of that machine.
    default StoreAddress fromAnotherMachine(FileCopier copier) throws InterruptedException {
        return this;
    }

    /// Returns the time as of which the store is read. Such a store is read-only.
    default Optional<Instant> time() {
        return Optional.empty();
    }

    /// Returns whether [#asOf] accepts a time.
    default boolean canReadVersions() {
        return false;
    }

    /// Returns the address of the store as it was at a time, or as it is now.
    ///
    /// @throws OperatorException (bad input) for a time and a store without versions
    StoreAddress asOf(Optional<Instant> time);

    /// Returns the error for an attempt to write to a store that has a [#time].
    default OperatorException readOnly() {
        return ErrorCode.USAGE.error(
                "--store-time is read-only, but this command writes to %s".formatted(this),
                Remedy.check("run the command without --store-time"));
    }

    /// A directory on this machine.
    ///
    /// @param path absolute and normalized
    record Directory(Path path) implements StoreAddress {
        public Directory {
            if (!path.isAbsolute() || !path.equals(path.normalize()) || path.getNameCount() == 0) {
                throw new IllegalArgumentException(
                        "not an absolute, normalized directory: " + path);
            }
        }

        @Override
        public String toString() {
            return StoreAddressParser.FILE_SCHEME + path;
        }

        @Override
        public String id() {
            return toString();
        }

        @Override
        public List<String> arguments() {
            return List.of("--store", toString());
        }

        @Override
        public Optional<Path> directory() {
            return Optional.of(path);
        }

        @Override
        public Optional<Bucket> inBucket() {
            return Optional.empty();
        }

        @Override
        public boolean isRemotePlaintext() {
            return false;
        }

        @Override
        public StoreAddress asOf(Optional<Instant> time) {
            if (time.isPresent()) {
                throw StoreAddressParser.withoutVersions(this, "a directory has no versions");
            }
            return this;
        }
    }
}
