@import dev.quorate.ShellText
@import dev.quorate.manager.spec.StatefulSetSpec
@param Runbook book
@param OwnerProcedure owner
@param StatefulSetSpec set
!{var name = book.name();}
!{var kubectl = set.kubectl();}
If Quorate runs in a pod, run each `quorate` command there, with `kubectl exec -it`.

## A member is down

Status names the pod of StatefulSet `${set.label()}` that has failed, the cause, and the next command:

```sh
quorate cluster status -c ${name}
```

If the member's data is lost or corrupt, or the member was removed, replace it. A restart is not enough, even under Bitnami's start script. The other members must have quorum. If the volume was lost with its node, first delete the claim and the pod, so that the pod starts elsewhere.

```sh
quorate member replace FAILED_POD -c ${name}
```

This keeps the pod stopped with a finalizer, and quarantines its data on the volume. If it is interrupted, run it again.

### Replace a member without Quorate

The steps need `jq` and the same shell throughout. They assume that the pod's first container runs `etcd` directly, without a start script. If a command fails, leave the pod stopped, fix the cause, and repeat that command. Replace `FAILED_POD` and `HEALTHY_POD`. In `OPTIONS`, put the `--cacert`, `--cert`, `--key` and `--user` options that `etcdctl` needs inside the healthy pod, if any:

```sh
POD=FAILED_POD HEALTHY=HEALTHY_POD OPTIONS=
CLUSTER=${ShellText.quoted(owner.initialCluster())}
PEER=$(echo "$CLUSTER" | tr , '\n' | grep "//$POD[.:]" | cut -d= -f2)
member() { ${kubectl} exec "$HEALTHY" -- etcdctl $OPTIONS member "$@"; }
member_id() { member list | grep -F ", $PEER," | cut -d, -f1; }
```

1. Check that the other members have quorum. Then stop the failed pod, even if it keeps crashing: once its member is removed, a pod without data can start an empty cluster of its own. The finalizer keeps the deleted pod's name taken, so the StatefulSet starts no successor:

```sh
${kubectl} patch pod "$POD" -p '{"metadata":{"finalizers":["quorate.dev/blocked"]}}' && ${kubectl} delete pod "$POD" --wait=false
until ${kubectl} get pod "$POD" -o 'jsonpath={.status.phase}' | grep -E 'Failed|Succeeded'; do sleep 2; done
```

2. Remove the member, and add a learner with the same peer URL. etcd refuses a removal that would lose quorum. Do not continue after an error:

```sh
{ [ -z "$(member_id)" ] || member remove "$(member_id)"; } && member add "$POD" --learner --peer-urls "$PEER"
```

3. Start a temporary copy of the pod. It moves the old data into a directory `before-repair-*` on its volume, and joins the existing cluster:

```sh
${kubectl} get pod "$POD" -o json | jq --arg cluster "$CLUSTER" '.metadata.name as $name | .spec.securityContext as $pod
    | [.spec.volumes[] | select(.persistentVolumeClaim).name] as $claims
    | {apiVersion, kind, metadata: {name: ("repair-" + $name), labels: .metadata.labels}, spec}
    | .spec.initContainers += [.spec.containers[0] | {name: "quarantine", image: "${set.image().orElse("IMAGE_WITH_A_SHELL")}", volumeMounts,
        securityContext: (.securityContext + if ($pod + .securityContext) | .runAsUser or .runAsNonRoot then {} else {runAsUser: 0} end),
        command: (["sh", "-ec",
        "for v; do cd $v; d=before-repair-$(date +%s); mkdir $d; for f in *; do case $f in before-repair-*|quarantine-*|lost+found) ;; *) mv $f $d;; esac; done; done",
        "sh"] + [.volumeMounts[] | select(.name | IN($claims[])).mountPath])}]
    | .spec.containers[0] |= (.command = (.command // ["etcd"]) + .args + ["--initial-cluster=" + $cluster, "--initial-cluster-state=existing"]
        | .env = [.env[]? | select(.name | test("^ETCD_INITIAL_CLUSTER(_STATE)?$") | not)
            | if .valueFrom.fieldRef.fieldPath == "metadata.name" then {name, value: $name} else . end]
        | del(.args, .lifecycle, .livenessProbe, .readinessProbe, .startupProbe))' | ${kubectl} create -f -
```

4. Promote the learner when it has caught up. Then delete the temporary pod, and remove the finalizer. The StatefulSet's new pod finds the data:

```sh
until member promote "$(member_id)"; do sleep 5; done && ${kubectl} delete pod "repair-$POD" &&
    ${kubectl} patch pod "$POD" -p '{"metadata":{"$deleteFromPrimitiveList/finalizers":["quorate.dev/blocked"]}}'
${kubectl} rollout status statefulset ${set.name()}
```

@template.dataDeleted(book)

Before you change the whole cluster, pause any operator or GitOps controller that manages the StatefulSet.

@template.rollBack(book)

## Quorum or all data is lost

Pause any operator or GitOps controller that manages the StatefulSet. **Do not restart a pod that still has its data:** pods with empty volumes can form a cluster that overwrites it. This command blocks such pods, compares their volumes with the backups, and restores the source that loses least:

```sh
quorate dr recover-quorum -c ${name}${book.readOptions()}
```

To restore the backups instead, use the next command. Check the plan before you confirm it. If etcd has restarted with empty volumes, `--latest` is the last point before that:

```sh
quorate restore run --latest --in-place -c ${name}${book.readOptions()}
```

Either command scales the StatefulSet to zero and up again, and quarantines the old data on its volumes. If it is interrupted, run it again. Quorate does not back up ${owner.alsoNeeded()}; keep a copy elsewhere.

If Kubernetes is lost too, write a snapshot file on any machine. You need Quorate ${book.facts().toolVersion()} or later, ${book.needed()}:

```sh
quorate restore run -c ${name} --latest --to-file ${name}.db${book.newMachineOptions()}
```

@template.localStoreWarning(book)

## The manager is lost

The cluster is not affected, but it is no longer backed up. Install the Helm chart again with the same values and the same signing key, and the backups continue. To restore from a workstation instead, register the cluster there. This needs the chart's Deployment, but no running pod:

```sh
quorate cluster adopt --deployment NAMESPACE/DEPLOYMENT
```
