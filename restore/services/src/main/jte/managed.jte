@import dev.quorate.manager.spec.HostSpec
@param Runbook book
!{var facts = book.facts();}
!{var name = book.name();}
## A member is down

The cluster accepts writes as long as it has quorum, but another failure may stop it. The members are ${String.join(", ", facts.members())}. Replace `MEMBER` below with the failed member. If its data is intact, start it:

```sh
quorate member list -c ${name}
quorate member start MEMBER -c ${name}
```

If its data is lost or it does not start, replace it:

```sh
quorate member replace MEMBER -c ${name}
```

No data is lost: the new member copies everything from the others.

@template.dataDeleted(book)

@template.rollBack(book)

## Quorum is lost

The cluster cannot accept writes. First mount missing volumes, free disk space and power on the hosts that you can. Then run:

```sh
quorate dr recover-quorum -c ${name}${book.readOptions()}
```

The command starts the members whose data is intact. If they are a majority, nothing is lost. Otherwise, it compares the surviving members with the backups, shows the revision that each would recover, and asks for confirmation. It rebuilds the cluster in place, so clients keep their endpoints and certificates.

@if(book.onServers())
If hosts are unreachable, the command refuses, because they may still serve clients behind a network partition. Check that they are really down, and then run:

```sh
quorate dr recover-quorum -c ${name}${book.readOptions()} --override unreachable-hosts --reason REASON
```
@endif

## The manager is lost

@if(book.onServers())
Members on servers continue to serve clients, and systemd restarts them after a crash or a reboot. Backups, automatic repair and certificate renewal stop. To inspect or start a member without Quorate, run on its server:

```
sudo systemctl status quorate-etcd-${name}
sudo journalctl -u quorate-etcd-${name} -n 50
sudo systemctl start quorate-etcd-${name}
```
@endif

@if(facts.spec().hosts().stream().anyMatch(HostSpec::local))
Local members continue to run, and existing connections are not affected. New connections fail, because these members read their certificates from the state directory for each connection.
@endif

@template.recoverState(book)

If the state cannot be recovered, replace the cluster. The new one has another name and new CAs.

@template.restoreElsewhere(book)

@template.localStoreWarning(book)

## Everything is lost

@if(book.hasEscrow())
The cluster keeps its name, its CAs and its backups, so clients keep their certificates.

@template.newManager(book)

```sh
quorate dr recover-manager -c ${name}${book.escrowOptions()}
@if(book.onServers())
quorate host trust -c ${name}
@endif
quorate dr recover-quorum -c ${name}${book.identity()}
quorate daemon install${book.daemonOptions()}
```

@if(book.onServers())
`dr recover-manager` succeeds although no member responds. If `host trust` reports a changed key, compare the fingerprint on the server's console, and add `--replace HOST`.

To use other hosts or addresses, run `quorate cluster spec -c ${name} --to-file SPEC` and change the `hosts` in that file. Then pass it with `-f SPEC` to `host trust`, instead of `-c`, and to `dr recover-quorum`.
@endif
@else
There is no escrow, so the cluster cannot keep its name and its CAs. To keep both in the future, create a recovery kit with `cluster apply --recovery-kit FILE`. You need Quorate ${facts.toolVersion()} or later, ${book.needed()}.

@template.restoreElsewhere(book)
@endif

## Checklist after a restore

```sh
quorate cluster status -c ${name}
quorate cluster endpoints -c ${name}
quorate member quarantine list -c ${name}
```

1. **Health.** The status is healthy, and the daemon is running. If the cluster has fewer members than before, add hosts and run `cluster scale`.

2. **Endpoints.** If spares were used, update clients and load balancers, and remove the lost hosts there. The daemon or `cluster apply` runs the `endpointsChanged` hook.

3. **Clients.** Restart those that do not relist after a compacted watch. For Kubernetes, restart the API servers, the controller managers and the schedulers, so that no cache outlives the restore.

4. **Lost writes.** Tell the owners of the applications which period is missing. `backup log` shows the archived changes of the previous lineage, and `restore keys` copies single keys from it.

5. **Leases and users.** Lease TTLs have restarted, so locks may be held longer than usual. Repeat the changes to users, roles and passwords that were made after the restored snapshot.

6. **Backups.** Test the restore as shown below, and generate the runbook again.

7. **Old data.** When you no longer need an undo, delete the quarantined data with `member quarantine purge`, and release the saved backup with `backup release`.
