package dev.quorate.tests.conventions;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Follows the calls of a front-end class through the lower modules, and reports each path that
/// reaches a change without passing through `dev.quorate.app`.
final class ChangeAnalysis extends ArchCondition<JavaClass> {
    /// The methods through which clusters, hosts, repositories and the state directory are changed.
    static final List<Pattern> CHANGES =
            Stream.of(
                            "Etcd.change",
                            "KeyValueClient.put.*",
                            "KeyValueClient.delete.*",
                            "Host.start",
                            "Host.stop",
                            "Host.quarantine",
                            "LockManager.take.*",
                            "LockManager.acquire",
                            "BackupStore.put",
                            "BackupStore.delete",
                            "FileOperation..*",
                            "DurableFiles.replace.*",
                            "DurableFiles.rename",
                            "DurableFiles.append.*",
                            "DurableFiles.deleteTree")
                    .map(method -> Pattern.compile(".*\\." + method.replaceFirst("\\.", "\\\\.")))
                    .toList();

    /// Updates a machine's copy of shared files, which is part of reading them.
    private static final String REFRESH = "dev.quorate.manager.state.etcd.EtcdStateStore.files(";

    /// `NodePreparation` is a use case, although it lies in a plug-in.
    private static final Pattern LOWER_MODULES =
            Pattern.compile(
                    "dev\\.quorate\\.(?!nodes\\.kubeadm\\.NodePreparation)"
                            + "(io|certs|manager|backup|restore|nodes|statefulset)\\b.*");

    ChangeAnalysis() {
        super("reach changes only through dev.quorate.app");
    }

    @Override
    public void check(JavaClass frontEnd, ConditionEvents events) {
        for (var unit : frontEnd.getCodeUnits()) {
            pathToChange(unit)
                    .ifPresent(path ->
                            events.add(
                                    SimpleConditionEvent.violated(
                                            frontEnd,
                                            "<%s> bypasses app:%s"
                                                    .formatted(unit.getFullName(), path))));
        }
    }

    private static Optional<String> pathToChange(JavaCodeUnit start) {
        var paths = new HashMap<JavaCodeUnit, String>();
        var queue = new ArrayDeque<JavaCodeUnit>();
        paths.put(start, "");
        queue.add(start);
        while (!queue.isEmpty()) {
            var caller = queue.remove();
            for (var callee : callees(caller).toList()) {
                var path =
                        "%s %s.%s"
                                .formatted(
                                        paths.get(caller),
                                        callee.getOwner().getSimpleName(),
                                        callee.getName());
                if (isChange(callee)) {
                    return Optional.of(path);
                }
                if (paths.putIfAbsent(callee, path) == null) {
                    queue.add(callee);
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isChange(JavaCodeUnit unit) {
        var owner = unit.getOwner();
        return Stream.concat(Stream.of(owner), owner.getAllRawInterfaces().stream())
                .map(type -> type.getName() + "." + unit.getName())
                .anyMatch(name ->
                        CHANGES.stream().anyMatch(change -> change.matcher(name).matches()));
    }

    /// Returns the methods of lower modules that a method calls or references, with their
    /// overrides. ArchUnit attributes the body of a lambda to its enclosing method.
    private static Stream<JavaCodeUnit> callees(JavaCodeUnit caller) {
        return Stream.<JavaCodeUnitAccess<?>>concat(
                        caller.getCallsFromSelf().stream(),
                        caller.getCodeUnitReferencesFromSelf().stream())
                .<JavaCodeUnit>flatMap(access -> access.getTarget().resolveMember().stream())
                .filter(ChangeAnalysis::isInLowerModule)
                .flatMap(callee -> Stream.concat(Stream.of(callee), overrides(callee)))
                .filter(ChangeAnalysis::isInLowerModule)
                .filter(callee -> !callee.getFullName().startsWith(REFRESH));
    }

    private static Stream<JavaCodeUnit> overrides(JavaCodeUnit method) {
        return method.getOwner().getAllSubclasses().stream()
                .<JavaCodeUnit>flatMap(subclass -> subclass.getMethods().stream())
                .filter(candidate ->
                        candidate.getName().equals(method.getName())
                                && candidate
                                        .getRawParameterTypes()
                                        .equals(method.getRawParameterTypes()));
    }

    private static boolean isInLowerModule(JavaCodeUnit unit) {
        return LOWER_MODULES.matcher(unit.getOwner().getName()).matches();
    }
}
