package dev.quorate.backup.store.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreContract;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.value.StoreAddress;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

class DirectoryStoreTest implements StoreContract {
    private static final ObjectKey KEY = new ObjectKey("prod/snapshots/1/manifest.json");
    private static final ObjectSource SOURCE = ObjectSource.of(new byte[] {1, 2, 3});

    @TempDir Path scratch;
    private Path root;

    @BeforeEach
    void makeRoot() throws IOException {
        root = scratch.resolve("store");
        Stores.openOrCreate(address(), settings()).close();
    }

    @Override
    public StoreAddress address() {
        return new StoreAddress.Directory(root);
    }

    @Override
    public StoreSettings settings() {
        return StoreSettings.DEFAULT;
    }

    @Override
    public int raceRounds() {
        return 50;
    }

    @Test
    void keepsFilesAndDirectoriesPrivate() throws Exception {
        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);
        }

        var file = root.resolve(KEY.text());
        assertThat(modes(file)).isEqualTo("rw-------");
        for (var directory : List.of("", "prod", "prod/snapshots", "prod/snapshots/1")) {
            assertThat(modes(root.resolve(directory))).isEqualTo("rwx------");
        }
        assertThat(modes(root.resolve(PartialFiles.DIRECTORY))).isEqualTo("rwx------");
    }

    private static String modes(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    /// Simulates an unmounted disk that leaves its mount point behind.
    @Test
    void refusesToWriteAfterRootIsReplaced() throws Exception {
        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);
            var elsewhere = Files.move(root, scratch.resolve("disk"));
            Files.createDirectory(root);

            assertThatThrownBy(() -> store.put(KEY, SOURCE, PutCondition.IF_ABSENT))
                    .isInstanceOf(OperatorException.class)
                    .hasMessageContaining("may have been unmounted");
            assertThat(root.resolve("prod")).doesNotExist();

            Files.delete(root.resolve(PartialFiles.DIRECTORY));
            Files.delete(root);
            Files.move(elsewhere, root);
            assertThat(store.put(KEY, SOURCE, PutCondition.IF_ABSENT))
                    .isInstanceOf(PutResult.Stored.class);
        }
    }

    @Test
    void leavesNoPartialFileBehind() throws Exception {
        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);
            store.put(KEY, ObjectSource.of(new byte[] {9}), PutCondition.IF_ABSENT);
            store.put(KEY, SOURCE, PutCondition.ALWAYS);
        }

        assertThat(root.resolve(PartialFiles.DIRECTORY)).isEmptyDirectory();
    }

    @Test
    void deletesOnlyOwnOldPartialFiles() throws Exception {
        var partials = Files.createDirectory(root.resolve(PartialFiles.DIRECTORY));
        var now = Instant.now();
        var old = partial(partials, '1', now.minus(settings().abandonedAfter().plusHours(1)));
        var young = partial(partials, '2', now.minus(Duration.ofHours(1)));
        var foreign = Files.writeString(partials.resolve("notes.txt"), "x");
        Files.setLastModifiedTime(foreign, FileTime.from(Instant.EPOCH));

        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);

            assertThat(old).doesNotExist();
            assertThat(young).exists();
            assertThat(foreign).exists();
            assertThat(store.list("").map(StoredObject::key)).containsExactly(KEY);
        }
    }

    private static Path partial(Path directory, char digit, Instant modified) throws IOException {
        var id = "00000000-0000-0000-0000-00000000000" + digit;
        var file = Files.writeString(directory.resolve("quorate-" + id + ".partial"), "half");
        return Files.setLastModifiedTime(file, FileTime.from(modified));
    }

    @Test
    void refusesSymbolicLinkOutOfStore() throws Exception {
        var outside = Files.createDirectory(scratch.resolve("outside"));
        Files.writeString(outside.resolve("precious"), "precious");
        Files.createSymbolicLink(root.resolve("prod"), outside);
        Files.createSymbolicLink(root.resolve("link"), outside.resolve("precious"));

        try (var store = Stores.open(address())) {
            for (var key : List.of("prod/precious", "prod/new", "link")) {
                var followed = new ObjectKey(key);
                assertRefused(
                        ErrorCode.STORE_FAILED,
                        () -> store.put(followed, SOURCE, PutCondition.ALWAYS));
                assertRefused(ErrorCode.STORE_FAILED, () -> store.open(followed, 0));
                assertRefused(ErrorCode.STORE_FAILED, () -> store.find(followed));
                assertRefused(ErrorCode.STORE_FAILED, () -> store.delete(followed));
            }
            assertRefused(ErrorCode.STORE_FAILED, () -> store.list("prod/"));
            assertThat(store.list("")).isEmpty();
        }
        assertThat(outside).isDirectoryContaining("glob:**precious");
        assertThat(outside.resolve("precious")).hasContent("precious");
        assertThat(outside.resolve("new")).doesNotExist();
    }

    @Test
    void refusesMissingDirectory() throws Exception {
        try (var store = Stores.open(new StoreAddress.Directory(scratch.resolve("absent")))) {
            assertRefused(ErrorCode.STORE_MISSING, () -> store.list(""));
            assertRefused(ErrorCode.STORE_MISSING, () -> store.find(KEY));
            assertRefused(
                    ErrorCode.STORE_MISSING, () -> store.put(KEY, SOURCE, PutCondition.IF_ABSENT));
        }
        assertThat(scratch.resolve("absent")).doesNotExist();
    }

    @Test
    void createsRootButNotItsParent() {
        var unmounted = new StoreAddress.Directory(scratch.resolve("disk/store"));

        assertRefused(
                ErrorCode.STORE_MISSING,
                () -> Stores.openOrCreate(unmounted, StoreSettings.DEFAULT));
        assertThat(scratch.resolve("disk")).doesNotExist();
    }

    @Test
    void givesRootCreatedBySuperuserToOwnerOfParent() throws IOException {
        assumeTrue(
                "root".equals(System.getProperty("user.name")),
                "only root can change a file's owner");
        var another =
                scratch.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("1");
        var stateRoot = Files.createDirectory(scratch.resolve("home"));
        Files.setOwner(stateRoot, another);

        var own = stateRoot.resolve("store");
        Stores.openOrCreate(new StoreAddress.Directory(own), StoreSettings.DEFAULT).close();

        assertThat(Files.getOwner(own)).isEqualTo(another);
    }

    @Test
    void refusesToPutBelowAnObject() throws Exception {
        try (var store = Stores.open(address())) {
            store.put(new ObjectKey("prod"), SOURCE, PutCondition.IF_ABSENT);

            assertRefused(
                    ErrorCode.STORE_FAILED, () -> store.put(KEY, SOURCE, PutCondition.IF_ABSENT));
            assertThat(store.find(KEY)).isEmpty();
        }
    }

    @Test
    void refusesDirectoryInPlaceOfObject() throws Exception {
        Files.createDirectories(root.resolve(KEY.text()));

        try (var store = Stores.open(address())) {
            assertRefused(
                    ErrorCode.STORE_FAILED, () -> store.put(KEY, SOURCE, PutCondition.IF_ABSENT));
            assertRefused(
                    ErrorCode.STORE_FAILED, () -> store.put(KEY, SOURCE, PutCondition.ALWAYS));
        }
    }

    /// Uses Linux's path limit of 4,096 bytes to make a directory unreadable. Other read errors are
    /// handled the same way.
    @Test
    void reportsFolderThatCannotBeListed() throws Exception {
        var name = "d".repeat(200);
        var deep = scratch.resolve("deep");
        Files.createDirectories(deep.resolve(String.join("/", Collections.nCopies(19, name))));
        var within = Files.createDirectories(root.resolve(name).resolve(name)).resolve("deep");
        Files.move(deep, within);

        try (var store = Stores.open(address())) {
            assertRefused(ErrorCode.STORE_FAILED, () -> store.list("").toList());
        } finally {
            // Otherwise the temporary directory cannot be deleted.
            Files.move(within, deep);
        }
    }

    @Test
    void skipsFilesThatAreNotObjects() throws Exception {
        Files.writeString(root.resolve("read me.txt"), "x");
        Files.writeString(root.resolve(".hidden"), "x");
        Files.createDirectories(root.resolve("lost+found/deep"));

        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);

            assertThat(store.list("").map(StoredObject::key)).containsExactly(KEY);
        }
    }

    @Test
    void deletesEmptiedDirectories() throws Exception {
        try (var store = Stores.open(address())) {
            store.put(KEY, SOURCE, PutCondition.IF_ABSENT);

            store.delete(KEY);

            assertThat(root.resolve("prod")).doesNotExist();
            assertThat(root).exists();
        }
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refusal -> {
                            assertThat(refusal.code()).isEqualTo(code);
                            assertThat(refusal.failure()).isEqualTo(Failure.STORE_UNREACHABLE);
                            assertThat(refusal.remedy().text()).isNotEmpty();
                        });
    }
}
