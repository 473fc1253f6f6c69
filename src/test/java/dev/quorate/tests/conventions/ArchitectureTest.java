package dev.quorate.tests.conventions;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;

import dev.quorate.backup.log.LogCatalog;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the code against [ArchitectureRules].
@Tag("convention")
class ArchitectureTest {
    private static JavaClasses product;
    private static JavaClasses everything;

    @BeforeAll
    static void importClasses() {
        var repository = Repository.current();
        everything =
                new ClassFileImporter()
                        .importPaths(
                                Stream.concat(
                                                repository.mainClasses().stream(),
                                                repository.testClasses().stream())
                                        .toList());
        product = everything.that(arePartOfTheProduct());
    }

    private static DescribedPredicate<JavaClass> arePartOfTheProduct() {
        return DescribedPredicate.describe(
                "part of the product",
                candidate ->
                        candidate.getSource().stream()
                                .noneMatch(source ->
                                        source.getUri().getPath().contains("/test-classes/")));
    }

    @Test
    void noTwoSourceFilesOfTheProductShareAName() {
        assertThat(Repository.current().sources())
                .filteredOn(file ->
                        file.toString().contains("/src/main/")
                                && !file.endsWith("package-info.java"))
                .extracting(Path::getFileName)
                .isNotEmpty()
                .doesNotHaveDuplicates();
    }

    /// Other classes ask [EtcdVersion] about a behavior. [ClusterVersion] compares only one
    /// reported version with another.
    @Test
    void onlyEtcdVersionReadsOrCreatesVersionNumbers() {
        var numbers =
                "EtcdVersion.(major|minor|patch|<init>)|ClusterVersion.(lowest|highest|<init>)";
        var readers =
                product.stream()
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(access ->
                                (access.getTargetOwner().getSimpleName() + "." + access.getName())
                                        .matches(numbers))
                        .map(access -> access.getOriginOwner().getSimpleName());

        assertThat(readers).containsOnly("EtcdVersion", "ClusterVersion");
    }

    /// Covers Java, the host scripts and the templates. Comments and sentences may name versions.
    @Test
    void onlyEtcdVersionSpellsAVersionOrAFlagThatDependsOnIt() throws IOException {
        var literal = "\"v?3\\.\\d+[.\\d]*\"";
        var inPattern = "3\\\\+\\.";
        var flag = "experimental-\\w|InitialCorruptCheck|v2-deprecation|max-snapshots|pre-vote";
        var inJava = Pattern.compile(String.join("|", literal, inPattern, flag));
        var inScript = Pattern.compile(String.join("|", "\\b3\\.[\\d\\[]", inPattern, flag));
        var commentOrDrawing = Pattern.compile("\\s*(//|#|<path ).*");
        var files = new HashSet<String>();
        for (String module : Repository.MODULES) {
            for (String suffix : List.of(".java", ".sh", ".jte")) {
                for (Path file : Repository.current().files(module + "/src/main", suffix)) {
                    if (Files.readAllLines(file).stream()
                            .filter(commentOrDrawing.asMatchPredicate().negate())
                            .anyMatch((suffix.equals(".java") ? inJava : inScript).asPredicate())) {
                        files.add(String.valueOf(file.getFileName()));
                    }
                }
            }
        }

        assertThat(files).containsExactly("EtcdVersion.java");
    }

    /// A test for one kind of cluster is allowed only to obtain that type. A choice between the
    /// kinds is an exhaustive `switch`, and a cast would fail at run time instead of at the
    /// refusal.
    @Test
    void codeObtainsAKindOfClusterInsteadOfAskingForIt() throws IOException {
        var kind = "(Managed|Adopted)(Cluster|Spec|Context)";
        var question = "instanceof\\s+" + kind + "\\b(?!\\s+[a-z]|\\()";
        var cast = "\\(" + kind + "\\)(?!\\s*ClusterSpec\\.super)\\s*[\\w(]";
        var pattern = Pattern.compile(question + "|" + cast);
        var files = new HashSet<String>();
        for (String module : Repository.MODULES) {
            for (Path file : Repository.current().files(module + "/src/main", ".java")) {
                if (pattern.matcher(Files.readString(file)).find()) {
                    files.add(String.valueOf(file.getFileName()));
                }
            }
        }

        // It reads the defaults from a constant text.
        assertThat(files).containsExactly("SpecReader.java");
    }

    /// `Remedy` chooses between `daemon run` and systemd. The others know that no unit runs.
    @Test
    void adviceForTheDaemonComesFromOnePlace() {
        var users =
                product.stream()
                        .flatMap(type -> type.getFieldAccessesFromSelf().stream())
                        .filter(access -> access.getName().equals("DAEMON_RUN"))
                        .map(access -> access.getOriginOwner().getSimpleName());

        assertThat(users)
                .containsOnly("Subcommand", "Remedy", "DaemonInstaller", "FirstBackupView");
    }

    /// An `Optional` parameter hides two methods in one. Split the method, or pass a sealed type or
    /// a request record. Constructors only store such a value, and so do most of the exceptions.
    @Test
    void recoveryBackupAndAdoptionMethodsTakeNoOptional() {
        var packages =
                resideInAnyPackage(
                        "dev.quorate.backup..",
                        "dev.quorate.restore..",
                        "dev.quorate.nodes..",
                        "dev.quorate.statefulset..",
                        "dev.quorate.app.adoption..",
                        "dev.quorate.app.backup..",
                        "dev.quorate.app.recovery..",
                        "dev.quorate.app.restore..",
                        "dev.quorate.app.takeover..");
        var methods =
                product.that(packages).stream()
                        .flatMap(type -> type.getMethods().stream())
                        .filter(method -> !method.getModifiers().contains(JavaModifier.SYNTHETIC))
                        .filter(method ->
                                method.getRawParameterTypes().stream()
                                        .anyMatch(type -> type.isEquivalentTo(Optional.class)))
                        .map(method -> method.getOwner().getSimpleName() + "." + method.getName());

        assertThat(methods)
                .containsOnly(
                        // These put the value into the object that they create or fill.
                        "ConnectionSettings.resolve",
                        "DiscoveredSpec.derive",
                        "DiscoveredSpec.layout",
                        "LatestDrill.of",
                        "LeftoverSegments.take",
                        "ManagerRecovery.result",
                        "RancherDiscovery.configured",
                        "RepositorySummary.of",
                        "SigningKeyRotation.result",
                        "Verification.of",
                        "WindowInfo.of",
                        // This describes the result of a search, which may be empty.
                        "KeyHistoryService.reportEnd",
                        // These choose among the sources of a setting, each of which may lack it.
                        "NodeDiscovery.credential",
                        "S3Settings.endpointOf",
                        "S3Settings.find",
                        "S3Settings.originOr");
    }

    /// Reads the sources, because class files lack the names of local variables and parameters.
    @Test
    void clusterIdsIncarnationsAndLineagesAreNotStrings() throws IOException {
        var declaration =
                Pattern.compile(
                        "\\bString>?\\s+\\w*([cC]lusterId|[iI]ncarnation|[lL]ineage(Id)?)s?\\s*[,;=:)]");
        var files = new HashSet<String>();
        for (String module : Repository.MODULES) {
            for (Path file : Repository.current().files(module + "/src/main", ".java")) {
                if (declaration.matcher(Files.readString(file)).find()) {
                    files.add(String.valueOf(file.getFileName()));
                }
            }
        }

        // Their JSON has an empty string for "none".
        assertThat(files).containsOnly("ArchiverHeartbeat.java", "ClusterStatus.java");
    }

    /// The window is computed from the catalog, and the catalog only lists what a store has.
    @Test
    void logCatalogDoesNotKnowTheRecoveryWindow() {
        assertThat(product.get(LogCatalog.class).getDirectDependenciesFromSelf())
                .isNotEmpty()
                .noneMatch(dependency ->
                        dependency.getTargetClass().getName().contains("RecoveryWindow"));
    }

    @Test
    void oneCommandIsTheOnlyUserOfTheInstallationOnNodes() {
        var users =
                product.stream()
                        .filter(type -> !type.getPackageName().startsWith("dev.quorate.nodes"))
                        .filter(type ->
                                type.getDirectDependenciesFromSelf().stream()
                                        .anyMatch(used ->
                                                used.getTargetClass()
                                                        .getPackageName()
                                                        .startsWith("dev.quorate.nodes")))
                        .map(JavaClass::getSimpleName);

        assertThat(users).containsExactly("BackupExportFilesCommand");
    }

    /// A new question here is probably one about the installation, which `Installation` must
    /// answer.
    @Test
    void recoveryDoesNotAskTheSpecForItsInstallation() {
        var questions =
                product.that(resideInAnyPackage("dev.quorate.app.recovery")).stream()
                        .filter(type -> !type.getSimpleName().equals("Installations"))
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(access ->
                                access.getTargetOwner()
                                        .getName()
                                        .matches(
                                                ".*\\.(ClusterSpec|AdoptedSpec|AdoptedAccess.*|StatefulSetSpec)"))
                        .map(access -> access.getName());

        assertThat(questions)
                .containsOnly(
                        "access",
                        "desiredMembers",
                        "endpoints",
                        "equals",
                        "host",
                        "hosts",
                        "login",
                        "usesTls");
    }

    static Set<String> productRules() {
        return ArchitectureRules.forProduct().keySet();
    }

    static Set<String> rulesForEverything() {
        return ArchitectureRules.forEverything().keySet();
    }

    @ParameterizedTest
    @MethodSource("productRules")
    void productFollows(String rule) {
        ArchitectureRules.named(rule).check(product);
    }

    @ParameterizedTest
    @MethodSource("rulesForEverything")
    void allCodeFollows(String rule) {
        ArchitectureRules.named(rule).check(everything);
    }

    /// Package-private access must not cross a module, and a package name must lead to one place.
    @Test
    void eachPackageIsInOneModule() {
        var repository = Repository.current();
        var packages = new ArrayList<String>();
        for (String module : Repository.MODULES) {
            repository.files(module + "/src/main/java", ".java").stream()
                    .map(source -> repository.relative(source).replaceAll(".*/java/|/[^/]*$", ""))
                    .distinct()
                    .forEach(packages::add);
        }

        assertThat(packages).hasSizeGreaterThan(100).doesNotHaveDuplicates();
    }

    /// A renamed method would otherwise drop out of the analysis unnoticed.
    @Test
    void everyListedChangeMethodExists() {
        var methods =
                product.stream()
                        .flatMap(type -> type.getMethods().stream())
                        .map(method -> method.getOwner().getName() + "." + method.getName())
                        .toList();

        assertThat(ChangeAnalysis.CHANGES)
                .allSatisfy(change -> assertThat(methods).anyMatch(change.asMatchPredicate()));
    }

    /// Each row has a method that bypasses a guard, and all classes that may call it.
    @ParameterizedTest
    @CsvSource(
            delimiter = ':',
            textBlock =
                    """
                    # StoredInput limits each read, and tells an unreadable object from an outage.
                    (Azure|Backup|Directory|Fenced|Kept|Past|PastS3|S3)Store.open: StoredInput AuthenticVersions DirectoryStore FencedStore KeptStore WriteCheck
                    (Backup|Directory|Fenced|Kept|Past|PastS3|S3)Store.readDated: StoredInput AuthenticVersions FencedStore KeptStore
                    # These check the key and the name, and drop the padding.
                    Pass.keep: DocumentScan SegmentFetcher
                    # A message may show only a key that is in the state, or that the operator has named.
                    VerifyingKey.fingerprint: AdoptionPlanner AdoptionService AuthenticVersions BackupInfo CatalogReader CertificateService ClusterRegistry Escrow FirstBackup KitFile KitReader KitRecord ManagerRecovery PeriodReader RecoveryCommand RegistrationService RunbookService SignedJson SigningKey SigningKeyRotation Successions UncoveredBackups VersionCheck
                    # URI finds no host in some names that etcdctl accepts. Use Urls for the URLs of etcd and S3.
                    URI.getHost: Urls KubeconfigReader ListenAddress
                    # HttpRoute builds each HTTP client, as direct or for the internet. The others read files of the jar, or belong to a store's SDK.
                    URL.(openConnection|openStream|getContent): HttpRoute BuildVersion
                    HttpClient.(newBuilder|newHttpClient): HttpRoute AzureConnection
                    HttpRoute.internet: Channel HeartbeatSender NotificationService OfficialArchive
                    # One class decides whether a signature is trusted.
                    VerifyingKey.accepts: SignatureStatus VerifyingKey
                    # Other code asks Backup.trusted. These name the signer or its fault, or compare two keys.
                    Backup.signatureStatus: BackupFilter BackupInfo BackupService BackupVerifier ManagerTakeover SnapshotReader StoreClaims UncoveredBackups UnknownSuccessor
                    # These have a key that their repository may lack. Each says why.
                    Catalog.markedFor: BackupScope EvidenceCollector RepositoryCheck RepositoryCopy ResumePointResolver SnapshotReader StoredHistory
                    # The reader marks each backup. The services describe one that they have just signed.
                    Backup.<init>: Backup BackupService CatalogReader SnapshotFileService
                    # Only the local spool needs no endorsement.
                    VerifyingKey.succeeding: Spool
                    # Only SettingsGate stores a spec or creates settings for upload. The others print or compare a spec, or change other files.
                    SpecWriter.yaml: InheritedSettings Relocation ServerSpec SettingsGate SettingsInForce SpecDiff SpecExport SpecLoader
                    (File|Etcd)?StateStore.changeFiles: ChainKeys ControlPlaneRebuild EscrowArchive HostTrust ManagerRecovery SettingsGate StateContent StoredClusterState
                    Released.<init>: SettingsGate
                    (StoreClaims.publish|Escrow.update): RepositorySettings
                    RepositorySettings.markAsMoved: ClaimService
                    BackupRepository.recordOwner: SnapshotBackup
                    # Only two commands change an existing hold, and one class takes each hold to both stores.
                    BackupService.hold: BackupHoldCommand
                    BackupService.release: BackupReleaseCommand
                    BackupHolds.(hold|release): BackupHolds BackupService
                    RetentionHolds.(hold|release|place|recordSplitBrain): BackupHolds RetentionHolds
                    # A command must pass a kit's store to KitStore, because the backups may have moved. For a drill, KitInput has done so.
                    RecoveryKit.store: KitFile KitReader KitRecord KitText
                    KitReader.store: ClusterAdoptCommand DrDrillCommand KitInput
                    # Only ManagerTakeover takes over. A rotation replaces only the manager's own key.
                    ClaimState.raise: ClaimState ManagerTakeover
                    (TakeoverPlan.of|CheckedPlan.<init>|SigningKeyRotation.takeOver|InheritedBackups.(of|successor)): ManagerTakeover
                    InheritedBackups.<init>: InheritedBackups
                    SuccessorKey.<init>: ManagerTakeover SigningKeyRotation
                    # One function decides what continues a history, and one ledger records it.
                    (Continues|Unconfirmed|Forked|Minority|ArchiveWrong).<init>: ContinuityRules
                    (CurrentLineage|HistoryFindings).<init>: CurrentLineage HistoryFindings LineageChange
                    (BackupRepository.(openLineage|recordChoice)|Lineages.successor|Gap.ofMismatch|ArchiveMatch.<init>): HistoryLedger
                    SettingsGate.storeFile: ClusterRegistry
                    SettingsGate.storeForTakeover: ManagerTakeover
                    SettingsGate.revert: RolloutRun
                    # A confirmation comes from a prompt or from the daemon's file. The demo has no backups yet.
                    SettingsConfirmation.(of|<init>): DemoCommand SettingsConfirmation SettingsGate SettingsInForce Terminal
                    # New snapshots and segments take their recipients from the gate.
                    AgeRecipients.<init>: AgeIdentities AgeRecipients ArchivedState ChainKeys ControlPlaneFiles Escrow RepositorySettings SnapshotFileService
                    # One class computes what can be restored. Pruning and verification ask what a deletion would leave.
                    (RecoveryWindow|Interruption).<init>: RecoveryWindow
                    RecoveryWindow.of(Selectable)?: Pruner RecoveryWindow RepositoryCheck RepositorySummary RestorableCatalog StoredHistory
                    RepositorySummary.(of|write): InventoryService SnapshotBackup
                    # The resolver gives every time to TimeEvidence. The others only print it, or wait for the archive to reach it.
                    Time.at: RestorePointResolver RestoreOptions RestoreTarget TargetResolver
                    # One call opens a history and selects its branch, and one resolves a target in it.
                    BranchSelector.<init>: TrustedHistory
                    Timeline.of: DeleteSearch TrustedHistory
                    RestorePointResolver.(<init>|resolve): TargetResolver
                    TargetResolver.<init>: TargetResolver RestorePlanner
                    """)
    void onlyTheGuardsCrossABoundary(String method, String callers) {
        var found =
                product.stream()
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(access -> !(access instanceof JavaFieldAccess))
                        .filter(access ->
                                (access.getTargetOwner().getSimpleName() + "." + access.getName())
                                        .matches(method))
                        .map(access ->
                                access.getOriginOwner().getName().replaceAll(".*\\.|\\$.*", ""));

        assertThat(found).containsOnly(callers.split(" "));
    }

    /// A scope also hands out the store, the state and the private keys.
    @Test
    void readersOfAHistoryGetNoScope() {
        noClasses()
                .that()
                .haveNameMatching(
                        ".*\\.(TargetResolver|KeyRestoreService|KeyHistoryService|KubeRestoreService|RestoreAdvisor|revert\\.\\w+|kube\\.\\w+Service)(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*\\.BackupScope(\\$.*)?")
                .check(product);
    }

    /// A simulation can set only the injected clock.
    @Test
    void readersOfAHistoryUseTheInjectedClock() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        "dev.quorate.restore..",
                        "dev.quorate.backup.history..",
                        "dev.quorate.backup.inspect..",
                        "dev.quorate.app.backup..",
                        "dev.quorate.app.restore..",
                        "dev.quorate.app.kube..",
                        "dev.quorate.app.activity..")
                .should()
                .accessTargetWhere(
                        describe(
                                "reads the system's clock",
                                access ->
                                        access.getTarget()
                                                .getFullName()
                                                .matches(
                                                        "java.time.(Instant.now|InstantSource.system)\\(\\)")))
                .check(product);
    }

    /// Any other caller would bypass the saved credentials.
    @Test
    void servicesOpenStoresThroughTheirPort() {
        var callers =
                product
                        .that(resideInAnyPackage("dev.quorate.app..", "dev.quorate.daemon.."))
                        .stream()
                        .flatMap(type -> type.getMethodCallsFromSelf().stream())
                        .filter(call ->
                                call.getTargetOwner().getSimpleName().equals("Stores")
                                        && call.getName().equals("open"))
                        .map(call -> call.getOriginOwner().getSimpleName());

        assertThat(callers).containsOnly("Ports");
    }
}
