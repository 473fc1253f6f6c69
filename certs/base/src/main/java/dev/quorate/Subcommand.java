package dev.quorate;

import java.util.Optional;

/// The `quorate` commands that a [Remedy] can suggest. A test compares them with the command line.
public enum Subcommand {
    BACKUP_ACCEPT_LOSS("backup accept-loss", StoreUse.NONE),
    BACKUP_CHOOSE_BRANCH("backup choose-branch", StoreUse.WRITES),
    BACKUP_COPY("backup copy", StoreUse.NONE),
    BACKUP_EXPORT("backup export", StoreUse.DECRYPTS),
    BACKUP_EXPORT_FILES("backup export-files", StoreUse.DECRYPTS),
    BACKUP_HOLD("backup hold", StoreUse.WRITES),
    BACKUP_IMPORT("backup import", StoreUse.WRITES),
    BACKUP_LIST("backup list", StoreUse.READS),
    BACKUP_LOG("backup log", StoreUse.DECRYPTS),
    BACKUP_NOW("backup now", StoreUse.WRITES),
    BACKUP_PRUNE("backup prune", StoreUse.WRITES),
    BACKUP_RELEASE("backup release", StoreUse.WRITES),
    BACKUP_SCHEDULE_LIST("backup schedule list", StoreUse.NONE),
    BACKUP_SCHEDULE_PAUSE("backup schedule pause", StoreUse.NONE),
    BACKUP_SCHEDULE_RESUME("backup schedule resume", StoreUse.NONE),
    BACKUP_SCHEDULE_RUN("backup schedule run", StoreUse.NONE),
    BACKUP_SHOW("backup show", StoreUse.READS),
    BACKUP_STATUS("backup status", StoreUse.READS),
    BACKUP_VERIFY("backup verify", StoreUse.READS),
    CERTS_ISSUE("certs issue", StoreUse.NONE),
    CERTS_RENEW("certs renew", StoreUse.NONE),
    CERTS_ROTATE_CA_FINISH("certs rotate-ca finish", StoreUse.NONE),
    CERTS_ROTATE_CA_ROLLBACK("certs rotate-ca rollback", StoreUse.NONE),
    CERTS_ROTATE_CA_START("certs rotate-ca start", StoreUse.NONE),
    CERTS_ROTATE_SIGNING_KEY("certs rotate-signing-key", StoreUse.NONE),
    CERTS_SIGNING_KEY("certs signing-key", StoreUse.NONE),
    CERTS_STATUS("certs status", StoreUse.NONE),
    CLUSTER_ADOPT("cluster adopt", StoreUse.NONE),
    CLUSTER_APPLY("cluster apply", StoreUse.NONE),
    CLUSTER_CREATE("cluster create", StoreUse.NONE),
    CLUSTER_DEFRAG("cluster defrag", StoreUse.NONE),
    CLUSTER_DESTROY("cluster destroy", StoreUse.NONE),
    CLUSTER_ENDPOINTS("cluster endpoints", StoreUse.NONE),
    CLUSTER_ENV("cluster env", StoreUse.NONE),
    CLUSTER_FORGET("cluster forget", StoreUse.NONE),
    CLUSTER_HISTORY("cluster history", StoreUse.NONE),
    CLUSTER_LEADER_MOVE("cluster leader move", StoreUse.NONE),
    CLUSTER_LIST("cluster list", StoreUse.NONE),
    CLUSTER_LOADTEST("cluster loadtest", StoreUse.NONE),
    CLUSTER_PAUSE("cluster pause", StoreUse.NONE),
    CLUSTER_RESUME("cluster resume", StoreUse.NONE),
    CLUSTER_SCALE("cluster scale", StoreUse.NONE),
    CLUSTER_SPEC("cluster spec", StoreUse.NONE),
    CLUSTER_STATUS("cluster status", StoreUse.NONE),
    CLUSTER_TAKE_OVER("cluster take-over", StoreUse.NONE),
    CLUSTER_TOP("cluster top", StoreUse.DECRYPTS),
    CLUSTER_UPGRADE("cluster upgrade", StoreUse.NONE),
    DAEMON_INSTALL("daemon install", StoreUse.NONE),
    DAEMON_NOTIFY_TEST("daemon notify-test", StoreUse.NONE),
    DAEMON_RUN("daemon run", StoreUse.NONE),
    DAEMON_STATUS("daemon status", StoreUse.NONE),
    DOCTOR("doctor", StoreUse.NONE),
    DR_DRILL("dr drill", StoreUse.DECRYPTS),
    DR_RECOVER_MANAGER("dr recover-manager", StoreUse.NONE),
    DR_RECOVER_QUORUM("dr recover-quorum", StoreUse.DECRYPTS),
    DR_RESCUE("dr rescue", StoreUse.NONE),
    DR_RUNBOOK("dr runbook", StoreUse.WRITES),
    DR_STATUS("dr status", StoreUse.READS),
    ETCD_INSTALL("etcd install", StoreUse.NONE),
    ETCD_LIST("etcd list", StoreUse.NONE),
    ETCDCTL("etcdctl", StoreUse.NONE),
    HOST_TRUST("host trust", StoreUse.NONE),
    KUBE_DELETED("kube deleted", StoreUse.DECRYPTS),
    KUBE_DIFF("kube diff", StoreUse.DECRYPTS),
    KUBE_GET("kube get", StoreUse.DECRYPTS),
    KUBE_HISTORY("kube history", StoreUse.DECRYPTS),
    KUBE_LIST("kube list", StoreUse.DECRYPTS),
    KUBE_RESTORE("kube restore", StoreUse.DECRYPTS),
    KUBE_REVERT("kube revert", StoreUse.DECRYPTS),
    MEMBER_ADD("member add", StoreUse.NONE),
    MEMBER_LIST("member list", StoreUse.NONE),
    MEMBER_LOGS("member logs", StoreUse.NONE),
    MEMBER_MAINTENANCE("member maintenance", StoreUse.NONE),
    MEMBER_PROMOTE("member promote", StoreUse.NONE),
    MEMBER_QUARANTINE_LIST("member quarantine list", StoreUse.NONE),
    MEMBER_QUARANTINE_PURGE("member quarantine purge", StoreUse.NONE),
    MEMBER_REMOVE("member remove", StoreUse.NONE),
    MEMBER_REPLACE("member replace", StoreUse.NONE),
    MEMBER_RESTART("member restart", StoreUse.NONE),
    MEMBER_START("member start", StoreUse.NONE),
    MEMBER_STOP("member stop", StoreUse.NONE),
    OPS_LIST("ops list", StoreUse.NONE),
    OPS_RESUME("ops resume", StoreUse.NONE),
    OPS_SHOW("ops show", StoreUse.NONE),
    RESTORE_KEYS("restore keys", StoreUse.DECRYPTS),
    RESTORE_PLAN("restore plan", StoreUse.DECRYPTS),
    RESTORE_RUN("restore run", StoreUse.DECRYPTS),
    RESTORE_UNDO("restore undo", StoreUse.DECRYPTS),
    REVERT("revert", StoreUse.DECRYPTS),
    SNAPSHOT_SHOW("snapshot show", StoreUse.NONE),
    SNAPSHOT_VERIFY("snapshot verify", StoreUse.NONE),
    STATE_MIGRATE("state migrate", StoreUse.NONE),
    UI("ui", StoreUse.NONE),
    VERSION("version", StoreUse.NONE);

    /// Decides which options the [RemedyRenderer] adds.
    public enum StoreUse {
        /// The command uses no store, only the one in the spec, or stores that its arguments name.
        NONE,
        /// It takes `--store` and the `--s3-*` options, and trusts only the cluster's own key.
        WRITES,
        /// It also takes `--store-time` and `--trust`.
        READS,
        /// It also takes `--identity`, because it reads keys and values.
        DECRYPTS
    }

    private final String text;
    private final StoreUse storeUse;

    Subcommand(String text, StoreUse storeUse) {
        this.text = text;
        this.storeUse = storeUse;
    }

    /// Returns the words after `quorate`, such as `member replace`.

    public String text() {
        return text;
    }

    public StoreUse storeUse() {
        return storeUse;
    }

    /// Suggests this command for a cluster.
    public Remedy on(String cluster) {
        return Remedy.of(RemedyStep.run(this, Optional.of(cluster)));
    }

    /// Suggests this command without a cluster.
    public Remedy run() {
        return Remedy.of(RemedyStep.run(this, Optional.empty()));
    }

    /// Suggests this command without a cluster; see [Remedy#with].
    public Remedy with(Object... arguments) {
        return run().with(arguments);
    }
}
