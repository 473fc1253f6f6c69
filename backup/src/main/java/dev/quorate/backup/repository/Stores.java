package dev.quorate.backup.repository;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.backup.store.fs.DirectoryFiles;
import dev.quorate.backup.store.fs.DirectoryStore;
import dev.quorate.backup.store.s3.PastS3Store;
import dev.quorate.backup.store.s3.S3Environment;
import dev.quorate.backup.store.s3.S3Store;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Opens a backup store by its address.
public final class Stores {
    private Stores() {}

    /// Opens a store without contacting it. A directory that does not exist fails on first use,
    /// because the address may be mistyped or a disk may not be mounted.
    public static BackupStore open(StoreAddress address) {
        return open(address, StoreSettings.DEFAULT);
    }

    public static BackupStore open(StoreAddress address, StoreSettings settings) {
        return switch (address) {
            case StoreAddress.Directory(var path) -> new DirectoryStore(path, settings);
            case StoreAddress.S3 s3 when s3.time().isPresent() ->
                    new PastS3Store(s3, s3.time().get(), settings);
            case StoreAddress.S3 s3 -> new S3Store(s3, settings);
        };
    }

    /// Opens a store and creates its directory if necessary, but not the parent directories. A
    /// bucket is never created, because its owner must choose the region, encryption and object
    /// lock settings.
    public static BackupStore openOrCreate(StoreAddress address, StoreSettings settings)
            throws IOException {
        createDirectory(address);
        return open(address, settings);
    }

    /// Creates the directory of a store that is one, but not its parents.
    public static void createDirectory(StoreAddress address) throws IOException {
        if (address instanceof StoreAddress.Directory(var path)) {
            DirectoryCalls.in(path).run(() -> DirectoryFiles.createRoot(path));
        }
    }

    /// Adds the settings that the environment supplies, except credentials. Every address from an
    /// option or a spec file passes through here, so stored specs and printed commands work on
    /// other machines.
    public static StoreAddress complete(StoreAddress address) {
        return address instanceof StoreAddress.S3 s3
                ? new S3Environment(s3).completeAddress()
                : address;
    }

    /// Completes the address of a bucket that is already in use. It keeps the stored settings that
    /// neither the address nor the environment replaces, unless one of them names another server.
    public static StoreAddress complete(StoreAddress.S3 address, StoreAddress.Options stored) {
        StoreAddress.S3 completed = new S3Environment(address).completeAddress();
        Optional<URI> endpoint = completed.options().endpoint();
        if (endpoint.equals(stored.endpoint())) {
            return completed.withDefaults(stored);
        }
        if (endpoint.isEmpty()) {
            // The region and the CAs of this environment are meant for AWS.
            return address.withDefaults(stored);
        }
        return completed;
    }

    /// Completes an address from the command line. If it names the bucket of the stored address, on
    /// the same server, it keeps every option that it omits.
    public static StoreAddress updating(StoreAddress stored, StoreAddress given) {
        if (stored instanceof StoreAddress.S3 before
                && given instanceof StoreAddress.S3 after
                && before.bucket().equals(after.bucket())) {
            StoreAddress.Options options = before.options();
            var completed = (StoreAddress.S3) complete(after.connectingAs(options), options);
            if (completed.options().endpoint().equals(options.endpoint())) {
                return completed.writingAs(options);
            }
        }
        return complete(given);
    }

    /// Names what another machine needs to read a store, besides its [#complete] address.
    public static List<String> prerequisites(StoreAddress address) {
        if (!(complete(address) instanceof StoreAddress.S3 s3)) {
            return List.of();
        }
        var needed = new ArrayList<String>();
        needed.add(
                s3.options()
                        .profile()
                        .map("the credentials of the AWS profile \"%s\""::formatted)
                        .orElse("credentials such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"));
        s3.options().caFile().ifPresent(file -> needed.add("a copy of " + file));
        List<String> unrecorded = new S3Environment(s3).unrecorded();
        if (!unrecorded.isEmpty()) {
            needed.add("possibly its own " + String.join(" and ", unrecorded));
        }
        return needed;
    }
}
