package dev.quorate.tests.conventions;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// The rules that keep code from bypassing `DiskReserve`, `Shutdown`, `ObjectGuard`,
/// `ClusterPruner` and the classes that send the requests of a store.
final class GuardRules {
    private static final Pattern RAW_WRITE =
            Pattern.compile(
                    String.join(
                            "|",
                            "java.nio.file.Files.(newOutputStream|newBufferedWriter|write|writeString)\\(.*",
                            "java.nio.file.Files.copy\\(.*CopyOption.*",
                            "java.nio.file.StandardOpenOption.(WRITE|APPEND)",
                            "java.io.(File(OutputStream|Writer)|RandomAccessFile|Print(Stream|Writer)).<init>\\(java.(io.File|lang.String)\\b.*",
                            ".*\\.(writeValue|ofFile|ofFileDownload|toFile)\\(java.(io.File|nio.file.Path)\\b.*"));

    private static final Set<String> RAW_WRITERS =
            Set.of(
                    // The guard, and the records that may use the reserve.
                    "DiskReserve",
                    "DurableFiles",
                    "PartialFile",
                    // These ask for room first, because they must finish what they have begun.
                    "ActiveSegment",
                    "SegmentWriter",
                    "MemberLog",
                    // Locks, keys, and other files of a small, fixed size.
                    "DrillWorkspace",
                    "FileLock",
                    "FileOperation",
                    "FsyncLatency",
                    "GoModules",
                    "HostKey",
                    "MinuteRing",
                    "OomScore",
                    "ScratchIndex",
                    "RunbookService",
                    "ScratchAccount");

    private static final Set<String> UNWATCHED_PROGRAMS =
            Set.of(
                    // Its callers are checked.
                    "ChildProcesses",
                    // The reserve is for members. A drill checks the space for its own before it
                    // starts them.
                    "StartGuard",
                    // The launcher checks the space.
                    "StartupTraining",
                    "TrainingCluster",
                    // The operator's programs, and programs that write no data.
                    "DirectoryLock",
                    "EtcdctlCommand",
                    "ExternalCommand",
                    "KubeconfigReader",
                    "StateService");

    /// The only classes that may use what the shutdown hook would not clean up.
    private static final Map<String, Set<String>> OUTLIVING_CALLS =
            Map.of(
                    "java.lang.Runtime.(addShutdownHook|halt)|java.io.File.deleteOnExit",
                    Set.of("Shutdown"),
                    "java.lang.(ProcessBuilder.start(Pipeline)?|Runtime.exec)",
                    Set.of("ChildProcesses"),
                    // Members, and two helpers that exit when their input closes.
                    "dev.quorate.io.ChildProcesses.startDetached",
                    Set.of("StartGuard", "DirectoryLock", "StateService"),
                    "java.(io.File|nio.file.Files).createTemp(File|Directory)",
                    Set.of(
                            // Its name begins with that of a scratch file.
                            "RebuildWriter",
                            // These files have none of an operator's etcd data.
                            "DemoShell",
                            "FileStateStore",
                            "HostKey",
                            "ManagerRecovery",
                            "ScratchAccount",
                            "StartupTraining",
                            "TrainingCluster"));

    /// The classes that create a file of any size. Each gets its path from a `ScratchDirectory`,
    /// directly or from its caller, unless the comment says otherwise.
    private static final Set<String> LARGE_WRITERS =
            Set.of(
                    "ArchiveCopy",
                    "BucketUpdate",
                    "Contents",
                    "DatabaseWriter",
                    "EtcdutlRestore",
                    "EventSpool",
                    "FileTree",
                    "ForeignSnapshot",
                    "KeyRestoreService",
                    "KeySpool",
                    "KeyspaceCheck",
                    "MemberSnapshot",
                    "PackedFile",
                    "RebuildWriter",
                    "RebuiltDatabase",
                    "SegmentFetcher",
                    "SnapshotDecoder",
                    "SnapshotDownload",
                    "SnapshotReader",
                    "SnapshotUnpacker",
                    "TarExtractor",
                    "ValueFile",
                    "VolumeJobs",
                    "WalFile",
                    // The guards themselves, and the objects of a directory store.
                    "DiskReserve",
                    "DurableFiles",
                    "PartialFile",
                    // etcd's binaries, and a spec.
                    "ArchiveUnpacker",
                    "Download",
                    "ImportedRelease",
                    "ScratchAccount",
                    "ServerSpec");

    private static final String PRUNER = "dev.quorate.backup.retention.Pruner";

    private static final Pattern STORE_CLIENT =
            Pattern.compile(
                    "(software\\.amazon\\.awssdk\\.services|com\\.azure\\.storage)\\..*Client");

    private static final Pattern NO_REQUEST =
            Pattern.compile("builder|getAccountUrl|get\\w+Client");

    private GuardRules() {}

    static ArchRule writersLeaveTheReserve() {
        return noClasses()
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "writes a file or starts a program without DiskReserve",
                                GuardRules::bypassesReserve));
    }

    private static boolean bypassesReserve(JavaAccess<?> access) {
        var origin = access.getOriginOwner();
        var name = origin.getName().replaceAll(".*\\.|\\$.*", "");
        var target = access.getTarget().getFullName();
        if (target.matches(
                "java.lang.(ProcessBuilder.start|Runtime.exec).*|dev.quorate.io.ChildProcesses.start.*")) {
            return !UNWATCHED_PROGRAMS.contains(name)
                    && origin.getMethodCallsFromSelf().stream()
                            .noneMatch(call ->
                                    call.getTargetOwner().getSimpleName().equals("DiskReserve"));
        }
        return RAW_WRITE.matcher(target).matches() && !RAW_WRITERS.contains(name);
    }

    /// Decrypted data must not outlive its command. So a temporary file gets its path from
    /// `ScratchDirectory`, a program starts through `ChildProcesses`, and `Shutdown` is the only
    /// hook.
    static ArchRule nothingOutlivesItsCommand() {
        return noClasses()
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "creates a file, a process or a hook that Shutdown does not know",
                                GuardRules::bypassesShutdown));
    }

    private static boolean bypassesShutdown(JavaAccess<?> access) {
        String origin = access.getOriginOwner().getName().replaceAll(".*\\.|\\$.*", "");
        String target = access.getTargetOwner().getName() + "." + access.getName();
        if (target.matches(
                "dev.quorate.io.(DiskReserve.(open|output|copy)|DurableFiles.(create|append))")) {
            return !LARGE_WRITERS.contains(origin);
        }
        return OUTLIVING_CALLS.entrySet().stream()
                .anyMatch(
                        rule -> target.matches(rule.getKey()) && !rule.getValue().contains(origin));
    }

    /// A fix for a kind of request, such as a missing parameter, must reach every such request. So
    /// only the classes that translate a service's errors use its client, and one method calls each
    /// operation. The SDK's credential providers build the requests to STS.
    static ArchRule storeRequestsAreBuiltOnce() {
        return classes()
                .that(DescribedPredicate.describe("are no tests", type -> !isTest(type)))
                .should(
                        new ArchCondition<>("build each request to a store in one place") {
                            @Override
                            public void check(JavaClass type, ConditionEvents events) {
                                checkStoreRequests(type, events);
                            }
                        });
    }

    private static void checkStoreRequests(JavaClass type, ConditionEvents events) {
        var builders = new HashMap<String, JavaCodeUnit>();
        for (JavaAccess<?> access : type.getAccessesFromSelf()) {
            String client = access.getTargetOwner().getName();
            String operation =
                    access.getName().replaceFirst("(Paginator|WithResponse|AsBytes)$", "");
            if (!STORE_CLIENT.matcher(client).matches()
                    || NO_REQUEST.matcher(operation).matches()) {
                continue;
            }
            String owner = "AzureContainer";
            if (client.startsWith("software.")) {
                owner =
                        operation.matches("get(Bucket|ObjectLock).*")
                                ? "BucketSettings"
                                : "S3Bucket";
            }
            JavaCodeUnit first = builders.computeIfAbsent(operation, _ -> access.getOrigin());
            if (!type.getSimpleName().equals(owner) || !first.equals(access.getOrigin())) {
                events.add(SimpleConditionEvent.violated(type, access.getDescription()));
            }
        }
    }

    static ArchRule prunesAreInTheHistory() {
        return noClasses()
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "creates a Pruner without ClusterPruner",
                                (JavaAccess<?> access) ->
                                        access.getTarget()
                                                        .getFullName()
                                                        .startsWith(PRUNER + ".<init>")
                                                && !isTest(access.getOriginOwner())
                                                && !access.getOriginOwner()
                                                        .getSimpleName()
                                                        .equals("ClusterPruner")));
    }

    static ArchRule questionsAboutKeysUseTheReader() {
        return noClasses()
                .that()
                .resideInAnyPackage(
                        "..app.kube..",
                        "..app.revert..",
                        "..cli.kube..",
                        "..restore.kubernetes..",
                        "..restore.revert..")
                .and(DescribedPredicate.describe("are no tests", type -> !isTest(type)))
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*[.$](LogCursor|SnapshotFile|Rebuild|StagedInputs)");
    }

    /// Requires every chain of calls that reaches an object's content to pass through a lambda in a
    /// method that calls the guard.
    static ArchRule objectsAreReadInsideTheGuard() {
        return classes()
                .that()
                .haveFullyQualifiedName("dev.quorate.backup.kubernetes.DecodedObject")
                .should(
                        new ArchCondition<>("be read only inside ObjectGuard") {
                            @Override
                            public void check(JavaClass object, ConditionEvents events) {
                                var seen = new HashSet<JavaCodeUnit>();
                                for (var accessor : List.of("json", "kind")) {
                                    checkCallers(object.getMethod(accessor), seen, events);
                                }
                            }
                        });
    }

    private static void checkCallers(
            JavaCodeUnit reader, Set<JavaCodeUnit> seen, ConditionEvents events) {
        for (JavaAccess<?> access : reader.getAccessesToSelf()) {
            var caller = access.getOrigin();
            if (isTest(caller.getOwner()) || isGuarded(access) || !seen.add(caller)) {
                continue;
            }
            if (caller.getAccessesToSelf().isEmpty()) {
                events.add(SimpleConditionEvent.violated(caller, access.getDescription()));
            }
            checkCallers(caller, seen, events);
        }
    }

    private static boolean isTest(JavaClass type) {
        return type.getSource()
                .filter(source -> source.getUri().getPath().contains("/test-classes/"))
                .isPresent();
    }

    private static boolean isGuarded(JavaAccess<?> access) {
        return access.isDeclaredInLambda()
                && access.getOrigin().getMethodCallsFromSelf().stream()
                        .anyMatch(call ->
                                call.getTarget()
                                        .getFullName()
                                        .matches(".*\\.(ObjectGuard.call|ObjectStep.guard)\\(.*"));
    }
}
