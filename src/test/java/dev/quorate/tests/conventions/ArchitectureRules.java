package dev.quorate.tests.conventions;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import static java.util.Map.entry;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The architecture as rules over class files. Each rule has a name, so that
/// [ArchitectureRulesTest] can plant a violation and check that this rule reports it.
final class ArchitectureRules {
    private static final String PLAN = "dev.quorate.manager.plan";
    private static final String OBSERVE = "dev.quorate.manager.observe";
    private static final String SPEC = "dev.quorate.manager.spec";
    private static final String SNAPSHOT = "dev.quorate.backup.snapshot";
    private static final String WIRING = "dev.quorate.app.wiring";
    private static final Pattern APP_PACKAGE =
            Pattern.compile("dev\\.quorate\\.app\\.(\\w+)(\\..*)?");

    /// The hosts use `claim.model` and `claim.host`, so these count as `model` and `host`.
    private static final Pattern MANAGER_PACKAGE =
            Pattern.compile("dev\\.quorate\\.manager\\.(?:claim\\.(?=host|model))?(\\w+)(\\..*)?");

    /// The packages that each package of the manager may use.
    private static final Map<String, Set<String>> MANAGER_USES =
            Map.ofEntries(
                    entry("spec", Set.of()),
                    entry("json", Set.of("spec")),
                    entry("etcd", Set.of("spec")),
                    entry("release", Set.of("spec", "json")),
                    entry("model", Set.of("spec")),
                    entry("host", Set.of("spec", "model", "release")),
                    entry("observe", Set.of("spec", "model", "etcd", "host", "release")),
                    entry("plan", Set.of("spec", "observe")),
                    entry("state", Set.of("spec", "json", "etcd", "host", "observe", "plan")),
                    entry(
                            "claim",
                            Set.of("spec", "json", "model", "host", "observe", "plan", "state")),
                    entry(
                            "apply",
                            Set.of("spec", "etcd", "host", "release", "observe", "plan", "state")),
                    entry(
                            "node",
                            Set.of(
                                    "spec", "model", "etcd", "host", "observe", "plan", "state",
                                    "claim", "apply")),
                    entry(
                            "control",
                            Set.of(
                                    "node", "spec", "json", "model", "etcd", "host", "release",
                                    "observe", "plan", "state", "claim", "apply", "replace")),
                    entry(
                            "replace",
                            Set.of(
                                    "spec", "host", "release", "observe", "plan", "state",
                                    "apply")));

    /// The packages of `app` that many features need, lowest first. Each uses only those before it.
    private static final List<String> APP_CORE =
            List.of("host", "cluster", "kit", "backup", "status", "inventory");

    /// The libraries that only some packages of a module may use, with those packages. Maven
    /// decides which modules may use a library.
    static final Map<String, List<String>> LIBRARIES =
            Map.ofEntries(
                    entry("io.grpc", List.of("manager.etcd.grpc", "manager.etcd.proto")),
                    entry("io.netty", List.of("manager.etcd.grpc", "web")),
                    entry("io.etcd", List.of("manager.etcd.grpc")),
                    entry(
                            "com.google.protobuf",
                            List.of(
                                    "manager.etcd.grpc",
                                    "manager.etcd.proto",
                                    "backup.kubernetes")),
                    entry(
                            "com.google.common",
                            List.of("manager.etcd.proto", "manager.release.install", "backup")),
                    entry(
                            "org.apache.commons.compress",
                            List.of(
                                    "manager.release.install",
                                    "manager.host",
                                    "backup.repository",
                                    "backup.foreign")),
                    entry("io.fabric8", List.of("restore.kubernetes")),
                    entry(
                            "org.bouncycastle",
                            List.of("certs", "backup.kubernetes", "backup.snapshot")),
                    entry(
                            "com.exceptionfactory.jagged",
                            List.of("backup.encryption", "manager.spec.value")),
                    entry("org.quartz", List.of("daemon", "manager.spec.cron")),
                    entry("gg.jte", List.of("app.restore", "nodes.kubeadm", "web.pages")),
                    entry("org.HdrHistogram", List.of("app.maintenance")),
                    entry("ch.qos.logback", List.of("daemon")),
                    entry("io.prometheus", List.of("daemon.metrics")),
                    entry("io.vertx", List.of("web")));

    private ArchitectureRules() {}

    /// Returns the rules for the product's classes, by name.
    static Map<String, ArchRule> forProduct() {
        var rules = new LinkedHashMap<String, ArchRule>();
        rules.put("manager packages use only lower packages", managerIsLayered());
        rules.put("core services do not use features", coreUsesNoFeatures());
        rules.put("services are wired in one place", servicesAreWired());
        rules.put("services keep their collaborators private", collaboratorsArePrivate());
        rules.put("only a store knows its kind of address", storesKeepTheirAddresses());
        rules.put("recovery and status use only ports", usesOnlyPorts());
        rules.put("the kind of cluster is decided once", kindIsDecidedOnce());
        rules.put("app does not use the terminal", appUsesNoTerminal());
        // The demo and the start-up training set up scratch clusters of their own.
        rules.put(
                "front ends make changes only through app",
                classes()
                        .that()
                        .resideInAnyPackage(
                                "dev.quorate.cli..", "dev.quorate.daemon..", "dev.quorate.web..")
                        .and()
                        .resideOutsideOfPackages("dev.quorate.cli.demo", "dev.quorate.cli.startup")
                        .should(new ChangeAnalysis()));
        rules.put("waits use Deadline", waitsUseDeadline());
        rules.put("writers leave the disk reserve", GuardRules.writersLeaveTheReserve());
        rules.put("nothing outlives its command", GuardRules.nothingOutlivesItsCommand());
        rules.put("objects are read inside the guard", GuardRules.objectsAreReadInsideTheGuard());
        rules.put(
                "questions about keys use the reader", GuardRules.questionsAboutKeysUseTheReader());
        rules.put("store requests are built once", GuardRules.storeRequestsAreBuiltOnce());
        rules.put("prunes are in the history", GuardRules.prunesAreInTheHistory());
        rules.put("plan uses only spec and values of observe", planUsesOnlyValues());
        rules.put("pure code uses no I/O, threads or libraries", pureUsesNoIo());
        rules.put("pure code uses no clock or random numbers", pureIsDeterministic());
        LIBRARIES.forEach(
                (library, users) -> rules.put(library + " is confined", confined(library, users)));
        rules.put(
                "the snapshot engine stands alone",
                classes()
                        .that()
                        .resideInAPackage(SNAPSHOT + "..")
                        .should(
                                use(
                                        "nothing of the product but io and EtcdVersion",
                                        (_, target) ->
                                                isIn(target, SNAPSHOT)
                                                        || target.getSimpleName()
                                                                .equals("EtcdVersion")
                                                        || isIn(target, "dev.quorate.io")
                                                        || isShared(target)
                                                        || !isIn(target, "dev.quorate"))));
        rules.put(
                "packages form no cycles",
                slices().matching("dev.quorate.(**)").should().beFreeOfCycles());
        rules.put(
                "listings leave out foreign files",
                noClasses()
                        .that()
                        .resideInAPackage("dev.quorate.backup..")
                        .and()
                        .resideOutsideOfPackage("dev.quorate.backup.store..")
                        .and()
                        // An endorsement goes by the signature alone.
                        .haveNameNotMatching(".*\\.(RepositoryLayout|FencedStore|EndorsementScan)")
                        .should()
                        .callMethod(
                                "dev.quorate.backup.store.BackupStore",
                                "list",
                                "java.lang.String"));
        return rules;
    }

    /// Returns the rules for all classes, including tests, by name.
    static Map<String, ArchRule> forEverything() {
        var rules = new LinkedHashMap<String, ArchRule>();
        rules.put(
                "packages are named for their subject",
                noClasses()
                        .should()
                        .resideInAnyPackage(
                                "..util..",
                                "..utils..",
                                "..common..",
                                "..helper..",
                                "..helpers..",
                                "..impl.."));
        rules.put(
                "classes are named for their role",
                noClasses().should().haveNameMatching(".*(Impl|Utils?|Helpers?)"));
        rules.put(
                "nothing sleeps",
                noClasses()
                        .should()
                        .callMethodWhere(
                                DescribedPredicate.describe(
                                        "Thread.sleep",
                                        call ->
                                                call.getTargetOwner()
                                                                .getName()
                                                                .equals("java.lang.Thread")
                                                        && call.getName().equals("sleep"))));
        rules.put(
                "nothing uses java.util.logging",
                noClasses().should().dependOnClassesThat().resideInAPackage("java.util.logging.."));
        rules.put(
                "nothing is mocked",
                noClasses()
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage("org.mockito..", "org.easymock..", "io.mockk.."));
        return rules;
    }

    static ArchRule named(String name) {
        ArchRule rule = forProduct().get(name);
        return rule != null ? rule : Objects.requireNonNull(forEverything().get(name), name);
    }

    private static ArchRule managerIsLayered() {
        Function<JavaClass, String> layerOf =
                type -> {
                    var matcher = MANAGER_PACKAGE.matcher(type.getPackageName());
                    return matcher.matches() ? matcher.group(1) : "";
                };
        return classes()
                .that(
                        DescribedPredicate.describe(
                                "are in a layer", type -> !layerOf.apply(type).isEmpty()))
                .should(
                        use(
                                "only lower layers",
                                (origin, target) -> {
                                    var from = layerOf.apply(origin);
                                    var to = layerOf.apply(target);
                                    return to.isEmpty()
                                            || to.equals(from)
                                            || MANAGER_USES
                                                    .getOrDefault(from, Set.of())
                                                    .contains(to);
                                }));
    }

    private static ArchRule coreUsesNoFeatures() {
        return classes()
                .that()
                .resideInAnyPackage(
                        Stream.concat(
                                        Stream.of("dev.quorate.app"),
                                        APP_CORE.stream().map("dev.quorate.app.%s.."::formatted))
                                .toArray(String[]::new))
                .should(
                        use(
                                "only lower core packages",
                                (origin, target) -> rank(target) <= rank(origin)));
    }

    /// Returns -1 outside the packages of `app`, and the highest rank for a feature.
    private static int rank(JavaClass type) {
        var matcher = APP_PACKAGE.matcher(type.getPackageName());
        if (!matcher.matches()) {
            return -1;
        }
        var rank = APP_CORE.indexOf(matcher.group(1));
        return rank < 0 ? APP_CORE.size() : rank;
    }

    /// Selects the classes of `app` that are named as services, or that `Services` creates.
    private static boolean isService(JavaClass type) {
        return isIn(type, "dev.quorate.app")
                && !isIn(type, WIRING)
                && (type.getSimpleName().endsWith("Service")
                        || type.getConstructorCallsToSelf().stream()
                                .anyMatch(call ->
                                        call.getOriginOwner()
                                                .getName()
                                                .equals(WIRING + ".Services")));
    }

    /// A service may return a changed copy of itself.
    private static ArchRule servicesAreWired() {
        return noClasses()
                .that()
                .resideOutsideOfPackage(WIRING)
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "creates a service",
                                access ->
                                        access.getName().equals("<init>")
                                                && isService(access.getTargetOwner())
                                                && !access.getTargetOwner()
                                                        .equals(access.getOriginOwner())));
    }

    /// A record has a public accessor for each collaborator, so no service is a record.
    private static ArchRule collaboratorsArePrivate() {
        return classes()
                .that(DescribedPredicate.describe("are services", ArchitectureRules::isService))
                .should(
                        new ArchCondition<JavaClass>(
                                "be final, and keep their collaborators private") {
                            @Override
                            public void check(JavaClass service, ConditionEvents events) {
                                if (service.isRecord()
                                        || !service.getModifiers().contains(JavaModifier.FINAL)) {
                                    events.add(
                                            SimpleConditionEvent.violated(
                                                    service,
                                                    service.getName() + " is not a final class"));
                                }
                                for (JavaField field : service.getFields()) {
                                    if (isExposed(field)) {
                                        events.add(
                                                SimpleConditionEvent.violated(
                                                        service,
                                                        field.getFullName() + " is exposed"));
                                    }
                                }
                            }
                        });
    }

    /// Returns whether other classes can read a field, directly or through an accessor. Accessors
    /// of plain values, such as a list, and of what the service has opened, do not count.
    private static boolean isExposed(JavaField field) {
        if (field.getModifiers().contains(JavaModifier.STATIC)) {
            return false;
        }
        if (!field.getModifiers().contains(JavaModifier.PRIVATE)) {
            return true;
        }
        if (!field.getModifiers().contains(JavaModifier.FINAL)
                || field.getRawType().getPackageName().matches("java\\.(lang|util|nio\\.file)")) {
            return false;
        }
        return field.getAccessesToSelf().stream()
                .map(JavaAccess::getOrigin)
                .anyMatch(reader ->
                        !reader.getModifiers().contains(JavaModifier.PRIVATE)
                                && reader.getRawParameterTypes().isEmpty()
                                && reader.getRawReturnType().equals(field.getRawType()));
    }

    /// Any class may create the address of a directory, because that is the default store.
    private static ArchRule storesKeepTheirAddresses() {
        return classes()
                .should(
                        new ArchCondition<JavaClass>(
                                "ask a store's address about a behavior, and not about its kind") {
                            @Override
                            public void check(JavaClass origin, ConditionEvents events) {
                                Stream.concat(
                                                origin.getInstanceofChecks().stream()
                                                        .map(test -> test.getRawType()),
                                                origin.getMethodCallsFromSelf().stream()
                                                        .map(JavaAccess::getTargetOwner))
                                        .filter(type ->
                                                type.getRawInterfaces().stream()
                                                        .anyMatch(parent ->
                                                                parent.getSimpleName()
                                                                        .equals("StoreAddress")))
                                        .filter(address -> !belongsToStore(origin, address))
                                        .forEach(address ->
                                                events.add(
                                                        SimpleConditionEvent.violated(
                                                                origin,
                                                                origin.getName()
                                                                        + " knows "
                                                                        + address.getName())));
                            }
                        });
    }

    /// A store consists of its package, and of the classes of the spec that are named after it.
    private static boolean belongsToStore(JavaClass type, JavaClass address) {
        String store = address.getSimpleName().replace("Address", "");
        String folder = store.equals("Directory") ? "fs" : store.toLowerCase(Locale.ROOT);
        return isIn(type, "dev.quorate.backup.store." + folder)
                || (isIn(type, SPEC) && type.getSimpleName().startsWith(store));
    }

    /// Maven already keeps picocli and `cli.command.Terminal` out of `app`.
    private static ArchRule appUsesNoTerminal() {
        return noClasses()
                .that()
                .resideInAPackage("dev.quorate.app..")
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "is the console or a standard stream",
                                access ->
                                        (access.getTargetOwner().getName() + "." + access.getName())
                                                .matches(
                                                        "java\\.lang\\.System\\.(in|out|err|console|exit)|java\\.io\\.Console\\..*")));
    }

    /// `FsyncLatency` and `Workload` measure latency, and `Workload` also paces its requests.
    private static ArchRule waitsUseDeadline() {
        return noClasses()
                .that()
                .haveNameNotMatching(
                        "dev\\.quorate\\.(Deadline|MonotonicClock|app\\..*\\.(FsyncLatency|Workload))(\\$.*)?")
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "reads System.nanoTime, parks or sleeps",
                                access ->
                                        (access.getTargetOwner().getSimpleName()
                                                        + "."
                                                        + access.getName())
                                                .matches(
                                                        "System\\.nanoTime|LockSupport\\.park(Nanos|Until)|TimeUnit\\.sleep")));
    }

    private static ArchRule planUsesOnlyValues() {
        return classes()
                .that()
                .resideInAPackage(PLAN + "..")
                .should(
                        use(
                                "only spec, records and enums of observe, enums of certs, and the"
                                        + " JDK",
                                (_, target) ->
                                        isIn(target, PLAN)
                                                || isIn(target, SPEC)
                                                || isShared(target)
                                                || (isIn(target, OBSERVE)
                                                        && (target.isRecord()
                                                                || target.isEnum()
                                                                || target.isInterface()))
                                                || (isIn(target, "dev.quorate.certs")
                                                        && target.isEnum())
                                                || isIn(target, "java")
                                                || isIn(target, "org.jspecify.annotations")
                                                || isIn(target, "com.fasterxml.jackson.annotation")
                                                || target.getPackageName().isEmpty()));
    }

    private static ArchRule pureUsesNoIo() {
        // Path and TimeUnit are plain values. Opening a path is covered by the next rule.
        DescribedPredicate<JavaClass> forbidden =
                resideInAnyPackage(
                                "java.io..",
                                "java.nio.file..",
                                "java.nio.channels..",
                                "java.net.http..",
                                "java.util.concurrent..",
                                "org.slf4j..",
                                "io.grpc..",
                                "tools.jackson..",
                                "dev.quorate.io..")
                        .or(
                                nameMatching(
                                        "java\\.lang\\.(Thread|Process|Runtime).*|dev\\.quorate\\.(Deadline|Stopwatch|MonotonicClock)"))
                        .and(
                                DescribedPredicate.not(
                                        nameMatching(
                                                "java\\.nio\\.file\\.(Invalid)?Path(Exception)?|java\\.util\\.concurrent\\.TimeUnit")));
        return noClasses().that(arePure()).should().dependOnClassesThat(forbidden);
    }

    private static ArchRule pureIsDeterministic() {
        DescribedPredicate<JavaAccess<?>> nondeterministic =
                DescribedPredicate.describe(
                        "reads a clock, draws a random number or opens a path",
                        access -> {
                            String owner = access.getTargetOwner().getName();
                            String name = access.getName();
                            return switch (owner) {
                                case "java.lang.System" ->
                                        Set.of(
                                                        "nanoTime",
                                                        "currentTimeMillis",
                                                        "getenv",
                                                        "getProperty")
                                                .contains(name);
                                case "java.lang.Math" -> name.equals("random");
                                case "java.util.UUID" -> name.equals("randomUUID");
                                case "java.nio.file.Path" ->
                                        Set.of("toRealPath", "toFile", "toAbsolutePath", "register")
                                                .contains(name);
                                case "java.util.Random",
                                        "java.util.SplittableRandom",
                                        "java.security.SecureRandom",
                                        "java.time.Clock" ->
                                        true;
                                default -> owner.startsWith("java.time.") && name.equals("now");
                            };
                        });
        return noClasses().that(arePure()).should().accessTargetWhere(nondeterministic);
    }

    /// Selects the planner, the status rules, the retention policy and the records of a spec.
    /// `Pruner` applies a retention plan and `ArchiveReplay` reads backups for it, so they are not
    /// pure.
    private static DescribedPredicate<JavaClass> arePure() {
        return DescribedPredicate.describe(
                "are pure",
                type ->
                        isIn(type, "dev.quorate.app.status.rules")
                                || isIn(type, PLAN)
                                || (isIn(type, "dev.quorate.backup.retention")
                                        && !type.getName().contains(".Pruner")
                                        && !type.getName().contains(".ArchiveReplay"))
                                || (isIn(type, SPEC) && type.isRecord()));
    }

    private static ArchRule confined(String library, List<String> users) {
        return noClasses()
                .that()
                .resideOutsideOfPackages(
                        users.stream()
                                .map(name -> "dev.quorate." + name + "..")
                                .toArray(String[]::new))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library + "..");
    }

    /// Returns whether a class is one of the error and formatting types that all modules share.
    private static boolean isShared(JavaClass type) {
        return type.getPackageName().equals("dev.quorate");
    }

    private static boolean isIn(JavaClass type, String packageName) {
        return (type.getPackageName() + ".").startsWith(packageName + ".");
    }

    private static ArchCondition<JavaClass> use(
            String description, BiPredicate<JavaClass, JavaClass> allowed) {
        return new ArchCondition<>("use " + description) {
            @Override
            public void check(JavaClass origin, ConditionEvents events) {
                for (var dependency : origin.getDirectDependenciesFromSelf()) {
                    var target = dependency.getTargetClass().getBaseComponentType();
                    events.add(
                            new SimpleConditionEvent(
                                    origin,
                                    allowed.test(origin, target),
                                    dependency.getDescription()));
                }
            }
        };
    }

    private static ArchRule usesOnlyPorts() {
        return noClasses()
                .that()
                .resideInAnyPackage(
                        "dev.quorate.app.recovery",
                        "dev.quorate.app.takeover",
                        "dev.quorate.app.status..")
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "bypasses a port",
                                access ->
                                        access.getTarget()
                                                .getFullName()
                                                .matches(
                                                        ".*\\.((Grpc\\w+|KeyValueClient|Stores|EtcdutlRestore|EtcdReleases|Ports)\\..*|ClusterConnector\\.system.*|Deadline\\.(after|pause)\\([^,]*|Stopwatch\\.start\\(\\)|Instant\\.now.*)")));
    }

    /// The listed classes open or adopt a cluster, or need the settings of an adopted one. All
    /// others ask for a `Capability`.
    private static ArchRule kindIsDecidedOnce() {
        return noClasses()
                .that()
                .resideOutsideOfPackages("dev.quorate.manager.spec..", "dev.quorate.app.adoption")
                .and()
                .haveNameNotMatching(
                        ".*\\.(Cluster|ClusterRegistry|CertificateValidity|SharedStateCheck|ControlPlaneBackup|EscrowDifferences|DrRecoverQuorumCommand|Nodes|RestoreAnnotation)")
                .should()
                .accessTargetWhere(
                        DescribedPredicate.describe(
                                "asks for the kind of cluster",
                                access ->
                                        access.getTargetOwner().getSimpleName().endsWith("Spec")
                                                && access.getName().matches("external|managed")));
    }
}
