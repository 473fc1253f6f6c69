@import dev.quorate.ShellText
@import dev.quorate.manager.spec.StatefulSetSpec
@import dev.quorate.restore.statefulset.StatefulSetApi
@param Runbook book
@param OwnerProcedure owner
@param StatefulSetSpec set
!{var name = book.name();}
!{var kubectl = StatefulSetApi.kubectl(set);}
If Quorate runs in a pod, run each `quorate` command there, with `kubectl exec -it`.

## A member is down

Quorate does not repair the members of StatefulSet `${set.label()}`. It continues its backups while the cluster has quorum. Find the failed pod, and read its log:

```sh
${kubectl} get pods -o wide
${kubectl} logs FAILED_POD --tail 50
```

If the member's data is lost or corrupt, replace the member with the steps below. A restart is not enough, because the pod's settings say that the cluster is new. If an operator or a start script replaces members, as Bitnami's does, follow its documentation instead. If the volume was lost with its node, first delete the claim and the pod, so that the pod starts elsewhere.

The steps need `jq` and the same shell throughout. If a command fails, leave the pod stopped, fix the cause, and repeat that command. Do not delete the pod: its successor could start an empty cluster. To repeat `add_container`, give the container a new name. They assume that the pod's first container runs `etcd` directly, and mounts nothing with `subPath`. Replace `FAILED_POD` and `HEALTHY_POD`. In `OPTIONS`, put the `--cacert`, `--cert`, `--key` and `--user` options that `etcdctl` needs inside the healthy pod, if any:

```sh
POD=FAILED_POD HEALTHY=HEALTHY_POD OPTIONS=
CLUSTER=${ShellText.quoted(owner.initialCluster())}
PEER=$(echo "$CLUSTER" | tr , '\n' | grep "//$POD[.:]" | cut -d= -f2)
IMAGE=$(${kubectl} get statefulset ${set.name()} -o 'jsonpath={.spec.template.spec.containers[0].image}')
member() { ${kubectl} exec "$HEALTHY" -- etcdctl $OPTIONS member "$@"; }
member_id() { member list | grep -F ", $PEER," | cut -d, -f1; }
add_container() {
    ${kubectl} get pod "$POD" -o json |
        jq --arg image "$IMAGE" --arg cluster "$CLUSTER" "[.spec.volumes[] | select(.persistentVolumeClaim).name] as \$claims
            | .spec.securityContext as \$pod
            | .spec.ephemeralContainers += [.spec.containers[0] | {securityContext, volumeMounts} + $1]" |
        ${kubectl} replace --raw "/api/v1/namespaces/${set.namespace()}/pods/$POD/ephemeralcontainers" -f - >/dev/null
}
```

1. Check that the other members have quorum. Then stop etcd in the failed pod, even if it keeps crashing: once its member is removed, a pod without data can start an empty cluster of its own. An invalid image stops it, and the StatefulSet does not undo that:

```sh
${kubectl} patch pod "$POD" --type json -p '[{"op":"replace","path":"/spec/containers/0/image","value":"STOPPED"}]'
${kubectl} wait pod "$POD" --timeout 6m --for 'jsonpath={.status.containerStatuses[0].state.waiting.reason}=InvalidImageName'
```

2. Remove the member, and add a learner with the same peer URL. etcd refuses a removal that would lose quorum. Do not continue after an error:

```sh
{ [ -z "$(member_id)" ] || member remove "$(member_id)"; } && member add "$POD" --learner --peer-urls "$PEER"
```

3. Move the old data into a directory `before-repair-*` on its volume:

```sh
add_container '{securityContext: (.securityContext + if ($pod + .securityContext) | .runAsUser or .runAsNonRoot then {} else {runAsUser: 0} end),
    name: "quarantine", image: "${set.image().orElse("IMAGE_WITH_A_SHELL")}", command: (["sh", "-ec",
    "for v; do cd $v; d=before-repair-$(date +%s); mkdir $d; for f in *; do case $f in before-repair-*|quarantine-*|lost+found) ;; *) mv $f $d;; esac; done; done",
    "sh"] + [.volumeMounts[] | select(.name | IN($claims[])).mountPath])}'
${kubectl} wait pod "$POD" --timeout 5m --for 'jsonpath={.status.ephemeralContainerStatuses[?(${"@"}.name=="quarantine")].state.terminated.reason}=Completed'
```

4. Start etcd in a temporary container, as a member of the existing cluster:

```sh
add_container '{name: "join", image: $image, envFrom,
    command: ((.command // ["etcd"]) + .args + ["--initial-cluster=" + $cluster, "--initial-cluster-state=existing"]),
    env: [.env[]? | select(.name | test("^ETCD_INITIAL_CLUSTER(_STATE)?$") | not)]}'
```

5. Promote the learner when it has caught up. Then delete the pod. Its replacement has the original image and finds the data:

```sh
until member promote "$(member_id)"; do sleep 5; done && ${kubectl} delete pod "$POD"
${kubectl} rollout status statefulset ${set.name()}
```

@template.dataDeleted(book)

Before you change the whole cluster, pause any operator or GitOps controller that manages the StatefulSet.

@template.rollBack(book)

## Quorum or all data is lost

If a majority of the volumes still have their data, get those pods running instead: that loses nothing. Otherwise, pause any operator or GitOps controller that manages the StatefulSet. Then restore the backups. Check the plan before you confirm it. If etcd has restarted with empty volumes, the latest point is that empty cluster, and the plan names the `--to-revision` to use instead of `--latest`:

```sh
quorate restore run --latest --in-place -c ${name}${book.readOptions()}
```

This scales the StatefulSet to zero and up again, and quarantines the old data on its volumes. If it is interrupted, run it again. Quorate does not back up ${owner.alsoNeeded()}; keep a copy elsewhere.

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
