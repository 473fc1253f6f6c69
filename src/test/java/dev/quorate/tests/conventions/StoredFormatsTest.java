package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Problem;
import dev.quorate.manager.json.JsonFormat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Pins the field names, type names and enum values of the JSON files that Quorate stores locally,
/// so that a rename in Java cannot change a file format unnoticed.
///
/// After a rename, keep the stored name with `@JsonProperty`. After an intended change of a format,
/// rewrite the list with `-Dformat=apply`.
@Tag("convention")
class StoredFormatsTest {
    private static final List<String> STORED_TYPES =
            List.of(
                    "app.activity.BackupResults",
                    "app.activity.ConditionPeriod",
                    "app.activity.DeletionSpikes$Reported",
                    "app.activity.PrefixWrites",
                    "app.status.model.PerformanceReport",
                    "app.backup.ClaimService$HostAttempt",
                    "app.backup.ControlPlaneBackup$LastCheck",
                    "app.access.Credentials$Credential",
                    "app.access.DashboardAddress",
                    "app.kit.KitRecord",
                    "app.notify.Alerting$Loaded",
                    "app.notify.Outbox$OutboxFile",
                    "app.notify.RpoGrace",
                    "app.status.ActiveConditions",
                    "backup.history.HistoryFindings",
                    "backup.history.HistoryLedger$Backups",
                    "backup.history.HistoryLedger$Watch",
                    "backup.repository.Escrow$LastUpload",
                    "backup.schedule.JobRun",
                    "backup.schedule.ScheduleRecords$Pauses",
                    "backup.schedule.ScheduleStatus",
                    "backup.status.ArchiveWatermark",
                    "backup.status.ArchiverHeartbeat",
                    "app.status.model.DaemonRecipients",
                    "manager.plan.model.DataComparison",
                    "backup.status.LatestBackup",
                    "manager.apply.EndpointsHook$LastRun",
                    "manager.apply.EndpointsHook$Baseline",
                    "manager.claim.model.ClaimRecord",
                    "manager.claim.ClaimState$NewerTokens",
                    "manager.claim.ClaimState$Published",
                    "manager.state.directory.FormerStores$Stored",
                    "backup.repository.EscrowArchive$UnmarkedStores",
                    "manager.claim.SettingsInForce",
                    "manager.node.NodeRecords",
                    "manager.observe.data.DataCheck",
                    "manager.observe.KnownMembers",
                    "manager.control.V2Keys",
                    "backup.status.RepositorySummary",
                    "backup.status.ReturnedCopies",
                    "backup.status.SecondaryStatus",
                    "backup.status.SecondaryStatus$Drills",
                    "backup.status.CleanupRefusal",
                    "app.status.RejectedNotifications",
                    "backup.status.StoreInventory",
                    "backup.status.StoreInventory$Pruned",
                    "manager.plan.model.RemediationState$Suspensions",
                    "manager.release.ReleaseRecord",
                    "restore.ScratchSnapshot$KeptLeases",
                    "manager.release.install.BinaryInfoCache$CacheFile",
                    "manager.release.install.DigestPins$PinFile",
                    "manager.release.install.KnownFlags$CachedFlags",
                    "manager.state.ClusterEvent",
                    "manager.state.ClusterRecord",
                    "manager.state.JournalEntry",
                    "manager.state.JournalCheckpoint",
                    "manager.control.JournalSummary$Saved",
                    "manager.state.LockManager$Holder",
                    "manager.state.LockManager$Role",
                    "manager.state.ReconcileStatus",
                    "manager.state.directory.StoredClusterState$Conditions",
                    "manager.state.directory.StoredClusterState$Indexes",
                    "manager.state.etcd.FileCopies$Archive",
                    "manager.state.StateHeader",
                    "restore.RestoreCheckpoint",
                    "restore.RestoreRates",
                    "statefulset.RestoreAnnotation",
                    "backup.log.LatestDrill",
                    "restore.drill.RestoreReadiness");

    @Test
    void storedNamesAreUnchanged() throws Exception {
        var file = Repository.current().root().resolve("src/test/resources/stored-formats.txt");
        var names = new TreeSet<String>();
        for (var type : STORED_TYPES) {
            var root = Class.forName("dev.quorate." + type);
            describe(root, root.getSimpleName(), List.of(), names);
        }
        if ("apply".equals(System.getProperty("format"))) {
            Files.write(file, names);
        }

        assertThat(names).containsExactlyElementsOf(Files.readAllLines(file));
    }

    /// Adds one line for each value in the JSON form of a type, such as `ClusterRecord.state =
    /// "ACTIVE"`.
    private static void describe(Type type, String path, List<Type> enclosing, Set<String> names) {
        if (type instanceof ParameterizedType container) {
            var arguments = container.getActualTypeArguments();
            describe(arguments[arguments.length - 1], path, enclosing, names);
        } else if (!(type instanceof Class<?> plain)
                || enclosing.contains(type)
                || !plain.getName().startsWith("dev.quorate.")
                || plain == Problem.class
                || plain.getSimpleName().matches("MemberId|ClusterId|Incarnation|LineageId")) {
            names.add(path);
        } else if (plain.isEnum()) {
            Arrays.stream(plain.getEnumConstants())
                    .forEach(value ->
                            names.add(
                                    path + " = " + JsonFormat.mapper().writeValueAsString(value)));
        } else if (plain.isSealed()) {
            for (var subtype : plain.getPermittedSubclasses()) {
                if (subtype.isSealed()) {
                    describe(subtype, path, enclosing, names);
                    continue;
                }
                var kind = subtype.getAnnotation(JsonTypeName.class);
                assertThat(kind).as("@JsonTypeName of %s", subtype).isNotNull();
                describe(subtype, path + "[" + kind.value() + "]", enclosing, names);
            }
        } else {
            var components = plain.getRecordComponents();
            if (components.length == 0) {
                names.add(path);
            }
            for (var component : components) {
                var name =
                        Optional.ofNullable(
                                        component.getAccessor().getAnnotation(JsonProperty.class))
                                .map(JsonProperty::value)
                                .orElse(component.getName());
                boolean unwrapped =
                        component.getAccessor().isAnnotationPresent(JsonUnwrapped.class);
                describe(
                        component.getGenericType(),
                        unwrapped ? path : path + "." + name,
                        List.of(type),
                        names);
            }
        }
    }
}
