package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Subcommand;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class ServerRulesTest {
    private static final String FACTS =
            """
            started 0
            os Linux
            arch x86_64
            systemd systemd 252 (252.38-1~deb12u1)
            address 127.0.0.1
            filesystem ext4
            free 100000000000
            fsync 4.5415e-05
            finished 0
            """;

    /// The lines of `systemctl --version` and `ss` were recorded from RHEL 8's systemd 239 and from
    /// Debian 11 (iproute2 5.9) and 13 (iproute2 6.15).
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    systemd systemd 239                     | systemd     | OK     | 239
                    systemd systemd 257 (257.13-1~deb13u1)  | systemd     | OK     | 257
                    systemd systemd 232                     | systemd     | FAILED | 232
                    systemd Segmentation fault              | systemd     | FAILED | unknown: Segmentation fault
                    socket LISTEN 0      4096   127.0.0.1:2380 0.0.0.0:* users:(("systemd-socket-",pid=116,fd=4)) | ports | FAILED | 2380 is in use by systemd-socket-
                    socket LISTEN 0      4096           *:2379       *:* users:(("systemd-socket-",pid=156,fd=3)) | ports | FAILED | 2379 is in use by systemd-socket-
                    socket ss exited with code 255          | ports       | FAILED | unknown: ss exited with code 255
                    'free '                                 | disk space  | FAILED | unknown
                    free -                                  | disk space  | FAILED | unknown: -
                    'filesystem '                           | file system | FAILED | unknown
                    """)
    void outputThatCannotBeParsedIsUnknown(
            String fact, String check, CheckStatus verdict, String value) {
        HostSpec host = AdoptedAccess.host("h1", "127.0.0.1", Optional.empty());
        var probe =
                new ServerProbe(
                        host,
                        new SshConnection(
                                host, Path.of("/nonexistent"), Subcommand.HOST_TRUST.on("prod")),
                        "prod",
                        true);
        // The first value of a fact counts.
        probe.addFacts(fact + "\n" + FACTS);

        List<CheckResult> results =
                new ServerRules(probe, List.of(), "prod", Optional.empty()).results();

        assertThat(results)
                .filteredOn(result -> result.check().equals(check))
                .extracting(result -> result.verdict() + " " + result.value())
                .containsExactly(verdict + " " + value);
    }
}
