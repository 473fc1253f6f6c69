@import static dev.quorate.app.restore.OwnerProcedure.SNAPSHOT
@import static dev.quorate.manager.spec.AdoptedAccess.InstallationKind.*
@param Runbook book
@param OwnerProcedure owner
!{var name = book.name();}
## A member is down

Quorate follows membership changes and continues its backups while the cluster has quorum.

@if(owner.installation() == KUBEADM || owner.installation().usesSystemd())
If the spec lists the node under `hosts`, read etcd's log on the manager. If the member's data is lost or corrupt, replace the member. This changes none of etcd's configuration files:

```sh
quorate member logs MEMBER -c ${name} -n 100
quorate member replace MEMBER -c ${name}
```

If Quorate cannot do this, follow the rest of this section. If automatic repair is on, pause it first.
@else
It does not repair the members of this installation.
@endif

Read etcd's log on the failed node:

```sh
@if(owner.installation() == KUBEADM)
tail -n 50 /var/log/pods/kube-system_etcd-*/etcd/*.log
@elseif(owner.unit().isEmpty())
SHOW_LOG  # Quorate does not know what runs etcd. With Compose: docker compose logs --tail 50 SERVICE
@else
journalctl -u ${owner.unit().get()} -n 50
@endif
```

@template.replaceMember(name, owner)

@template.dataDeleted(book = book, kubernetes = owner.installation() == KUBEADM)

@if(owner.installation() == KUBEADM || owner.installation().usesSystemd())
@template.rollBack(book)

Both need the nodes under `hosts` in the spec. Otherwise, follow the next section with `--to-revision` instead of `--latest`.
@else
To roll back the whole cluster in place, follow the next section with `--to-revision` and that revision instead of `--latest`.
@endif

## Quorum or all data is lost

@if(owner.rancher())
If a majority of the members still have their data, start them instead: that loses nothing. Run the commands as root.

### Continue with the data of a surviving server

Try this first after a loss of quorum, because a survivor's data may be newer than the backups. Writes that the survivor had not received are lost. To roll back, or if no current data has survived, restore a backup instead.

@template.rancherStop(owner)

On the survivor with the newest data, make its member the only one:

@template.rancherReset(owner, "")

On each of the other servers, one at a time, quarantine the old data and join. `RUNNING_SERVER` is the address of that survivor:

@template.rancherJoin(owner)

### Restore a backup
@else
If a majority of the members still have their data, start them instead: that loses nothing. Otherwise, restore all members from one snapshot file. Run the commands as root.
@endif

You need Quorate ${book.facts().toolVersion()} or later, ${book.needed()}. The commands also work on a machine that has never adopted this cluster.
@if(!book.savesFiles())
Quorate does not back up ${owner.alsoNeeded()}; keep a copy elsewhere.
@endif

Check the restore point. If most members have restarted with empty data directories, `--latest` is the last point before that:

```sh
quorate restore plan -c ${name} --latest --to-file ${SNAPSHOT}${book.newMachineOptions()}
```

@if(owner.installation() == KUBEADM || owner.installation().usesSystemd())
If the spec lists the nodes under `hosts`, one command on the manager does the rest. The first recovers from the best surviving member or the backups, also without lost nodes. The second returns to a point in the backups. Otherwise, follow the remaining steps:

```sh
quorate dr recover-quorum -c ${name}${book.readOptions()}
quorate restore run --latest --in-place -c ${name}${book.readOptions()}  # or this
```
@endif

Write the snapshot file, and copy it to the same path on every etcd node. Its revision is already raised, so clients discard their caches:

```sh
quorate restore run -c ${name} --latest --to-file ${SNAPSHOT}${book.newMachineOptions()}
```

@if(owner.rancher() && book.savesFiles())
If a server is new, or the server token was rotated after the restore point, export the saved tokens and configuration. Delete the exported files after the restore:

```sh
quorate backup export-files -c ${name} --to-dir /root/saved-files${book.escrowOptions()}
```
@endif

@template.replaceData(owner)

@if(owner.rancher())
The restored server keeps its old data in `${owner.server().directory().toString()}/db/etcd-old-*`. On the other servers, `db.before-*` also contains the snapshots that ${owner.server().program()} itself has taken.
@endif

Quorate detects the restore and continues in a new lineage. Once etcd is up, check the cluster. Then delete the snapshot file on every node, because it contains all secrets. So do the old data directories (`*.before-*`); delete them when you no longer need them:

```sh
quorate cluster status -c ${name}
rm ${SNAPSHOT}
```

@template.localStoreWarning(book)

@if(book.savesFiles() && !owner.rancher())
## Control plane nodes are lost

Install new nodes with the same addresses and hostnames, SSH, a container runtime, the kubelet and the images. If the manager is lost too, recover it first, as shown below. Then accept each new host key, and restore the files and the data:

```sh
quorate host trust -c ${name} --replace HOST
quorate restore run --latest --in-place -c ${name}${book.rebuildOptions()}
```

If all nodes are lost and the new ones have other addresses or hostnames, run this on any machine instead. It writes the cluster's keys on the first new node, and prints the remaining steps:

```sh
quorate backup export-files -c ${name} --to-node USER@HOST${book.escrowOptions()}
```

@endif
## The manager is lost

@template.recoverState(book)

If the state directory cannot be recovered, adopt the cluster again with the same name and store, and add `--trust ${book.fingerprint()}`. The backups then continue under a new signing key.
