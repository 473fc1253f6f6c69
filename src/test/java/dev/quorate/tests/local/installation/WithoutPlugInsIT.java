package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Runs a jar that lacks `backup/s3`, `backup/azure` and `restore/statefulset`. That the main code
/// compiles without them follows from the modules' dependencies.
class WithoutPlugInsIT {
    private static final List<String> PACKAGES =
            List.of(
                    "dev.quorate.backup.store.s3",
                    "dev.quorate.statefulset",
                    "software.amazon",
                    "dev.quorate.backup.store.azure",
                    "com.azure");

    @TempDir private static Path installation;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path files;

    @BeforeAll
    static void removePlugIns() throws IOException {
        Path bin = Files.createDirectory(installation.resolve("bin"));
        for (Path script : children(Quorate.binDirectory())) {
            Files.copy(script, bin.resolve(script.getFileName()));
        }
        Path built = Checkout.file("cli/dist/target/lib");
        Path lib = Files.createDirectory(installation.resolve("lib"));
        Files.createSymbolicLink(lib.resolve("native"), built.resolve("native"));
        Path copy = Files.copy(built.resolve("quorate.jar"), lib.resolve("quorate.jar"));
        try (FileSystem jar = FileSystems.newFileSystem(copy)) {
            for (String name : PACKAGES) {
                deleteTree(jar.getPath(name.replace('.', '/')));
            }
            for (Path service : children(jar.getPath("META-INF/services"))) {
                Files.write(service, remainingProviders(service));
            }
        }
    }

    private static List<Path> children(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.toList();
        }
    }

    private static void deleteTree(Path root) throws IOException {
        try (Stream<Path> tree = Files.walk(root)) {
            for (Path file : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static List<String> remainingProviders(Path service) throws IOException {
        return Files.readAllLines(service).stream()
                .filter(provider -> PACKAGES.stream().noneMatch(provider::startsWith))
                .toList();
    }

    @Test
    void demoPasses() throws Exception {
        assertThat(run("demo").expect(0).out())
                .contains("acknowledged writes are in the restored cluster");
    }

    @Test
    void refusesAnS3Store() throws Exception {
        run("backup list --store s3://backups/etcd")
                .expectRefusal(6, "s3://backups/etcd", "does not include that kind of store");
    }

    @Test
    void refusesAnAzureStore() throws Exception {
        run("backup list --store azure://acme/backups")
                .expectRefusal(6, "azure://acme/backups", "does not include that kind of store");
    }

    @Test
    void backsUpAStatefulSetButRefusesToChangeIt() throws Exception {
        try (var etcd = UnmanagedEtcd.start(AdoptedRelease.VERSION, files, 1, Transport.PLAIN)) {
            Path spec = statefulSetSpec(etcd.urls().getFirst());
            Path key = files.resolve("key.pem");
            run("certs signing-key --to-file " + key).expect(0);
            run("cluster adopt -f %s --signing-key %s".formatted(spec, key)).expect(0);
            run("backup now -c prod").expect(0);

            run("restore run -c prod --latest --in-place --confirm prod")
                    .expectRefusal(6, "does not include the installation");
        }
    }

    private Path statefulSetSpec(URI endpoint) throws IOException {
        return Files.writeString(
                files.resolve("cluster.yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external:
                    endpoints: ["%s"]
                    statefulSet: {namespace: storage, name: etcd}
                  backup: {store: "file://%s"}
                """
                        .formatted(endpoint, Files.createDirectory(files.resolve("store"))));
    }

    private CommandRun run(String command) throws IOException, InterruptedException {
        List<String> launcher =
                List.of(
                        "env",
                        "QUORATE_STARTUP_CACHE=off",
                        "sh",
                        installation.resolve("bin/quorate").toString());
        return quorate.start(launcher, command.split(" ")).await();
    }
}
