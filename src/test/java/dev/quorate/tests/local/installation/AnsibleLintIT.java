package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Runs `ansible-lint` on the role and on the playbook of its page.
class AnsibleLintIT {
    @TempDir private Path directory;

    @Test
    void hasNoFindings() throws Exception {
        Workstation controller = Workstation.withAnsible(directory);
        Guide page = Guide.read("docs/start/ansible.md");
        String playbook = page.yaml() + page.section("Prepare for production").yaml();
        Files.writeString(directory.resolve("quorate.yml"), playbook);

        CommandRun lint =
                controller.run(
                        "ansible-lint --offline --strict --profile production quorate.yml"
                                + " roles/quorate");

        assertThat(lint.expect(0).err()).contains("0 failure(s), 0 warning(s)");
    }
}
