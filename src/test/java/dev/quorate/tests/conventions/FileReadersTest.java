package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.regex.Pattern;

/// Checks that no code can read a user's text file without `UserText`.
@Tag("convention")
class FileReadersTest {
    private static final Pattern READ =
            Pattern.compile(
                    "Files(\\.|::)(readString|readAllBytes|readAllLines|lines|newBufferedReader"
                            + "|newInputStream)\\b|new File(InputStream|Reader)\\(");

    /// These read binary data, files of the kernel, or files that Quorate has written. Do not add a
    /// class that reads what a user has saved or typed.
    private static final String OTHER_READERS =
            """
            ArchiveCopy ArchiveUnpacker CaRotation CertificateService ChainKeys ChangeLog
            Compression ControlPlaneRebuild DaemonInstaller DamagedFile Device Doctor Download
            Escrow EscrowArchive EtcdutlRestore FencingTokenFile FileCopies FileStateStore
            FreePorts HostKey KeySpool LocalSegment LockManager Machine
            MachineFiles ManagerState MemberRecordFile OomScore ProcessStart ProcessTable
            Quarantine RecordFile RecordIndex RepositoryCheck RunbookService ScratchAccount
            ScratchEtcd SettingsFiles Sha256 SnapshotEncoder SnapshotUnpacker SshConnection
            SshFailures SshHost StartGuard StateContent StoredClusterState TarExtractor
            TimedInspection TlsDiagnosis TrainingCluster Upload VersionProbe WalReader WriterId
            """;

    @Test
    void onlyUserTextReadsTheTextOfUsers() {
        assertThat(Repository.current().sources())
                .filteredOn(file -> file.toString().contains("/src/main/"))
                .filteredOn(file -> READ.matcher(Repository.read(file)).find())
                .extracting(file -> String.valueOf(file.getFileName()).replace(".java", ""))
                .containsExactlyInAnyOrder((OTHER_READERS + "UserText").split("\\s+", -1));
    }
}
