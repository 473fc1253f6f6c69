package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.codec.SshFormat;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

class GeneratedServerSpecTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ops@a ops@b c:2222                      | 3 | a b c
                    Etcd-1.example.com etcd_2.example.com c | 3 | etcd-1 etcd-2 c
                    etcd.east etcd.west etcd.north          | 3 | h1 h2 h3
                    192.0.2.1 b c d                         | 3 | h1 h2 h3 h4
                    [2001:db8::1]:22                        | 1 | h1
                    a b c d e                               | 5 | a b c d e
                    a b c d e f g                           | 5 | a b c d e f g
                    """)
    void namesTheHostsAndChoosesTheSize(String targets, int members, String names) {
        ManagedSpec spec = spec(targets);

        assertThat(spec.members()).isEqualTo(members);
        assertThat(spec.hosts()).map(HostSpec::name).containsExactly(names.split(" "));
        assertThat(
                        new SpecReader(Path.of("/store"))
                                .read("spec", SpecWriter.yaml(spec), SpecOrigin.USER)
                                .orThrow())
                .isEqualTo(spec);
    }

    @Test
    void keepsAnAliasOnlyForSsh() {
        SshTarget alias = SshFormat.parse("ops@db1:2222", Optional.of(Path.of("/keys/ops")));

        ManagedSpec spec =
                ServerSpec.of(
                        "prod",
                        EtcdVersion.DEFAULT,
                        List.of(new ServerSpec.Server(alias, "192.0.2.11")));

        HostSpec host = spec.hosts().getFirst();
        assertThat(host.name()).isEqualTo("db1");
        assertThat(host.peerUrl()).isEqualTo("https://192.0.2.11:2380");
        assertThat(host.ssh()).contains(alias);
        assertThat(spec.etcd().flags()).containsEntry("auto-compaction-retention", "12h");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a b           | 2 servers cannot tolerate a failure
                    a:22 a:2222 b | a:22 and a:2222 have the same address, a
                    0.0.0.0       | wildcard address
                    """)
    void refusesServersThatCannotFormACluster(String targets, String problem) {
        assertThatThrownBy(() -> spec(targets))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void neverOverwritesAFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("prod.yaml");
        ServerSpec.save(spec("a"), file);

        assertThatThrownBy(() -> ServerSpec.save(spec("b"), file))
                .hasMessageContaining("already exists");
        assertThat(file).hasContent(SpecWriter.yaml(spec("a")));
    }

    private static ManagedSpec spec(String targets) {
        List<ServerSpec.Server> servers =
                Stream.of(targets.split(" "))
                        .map(text -> SshFormat.parse(text, Optional.empty()))
                        .map(target -> new ServerSpec.Server(target, target.host()))
                        .toList();
        return ServerSpec.of("prod", EtcdVersion.DEFAULT, servers);
    }
}
