@param OwnerProcedure owner
These steps were tested on an imitation; the real k3s and RKE2 were not run. If Rancher manages the cluster, restore it there instead. On every server, stop etcd, and continue only when each has printed "etcd is stopped". Power off a server that is unreachable:

```sh
systemctl disable --now ${owner.server().unit()}
@if(!owner.server().isK3s())
${owner.server().killPodsCommand()}  # etcd's pod outlives the unit
@endif
DB=${owner.serverPath("server/db/etcd/member/snap/db")}
{ [ ! -e "$DB" ] || flock -w 60 0 <"$DB"; } && echo "etcd is stopped" || { echo "etcd still has $DB open"; false; }
```
