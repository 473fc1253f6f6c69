@import dev.quorate.backup.inspect.ShellText
@param OwnerProcedure owner
@for(var member : owner.started())
On the node of member ${member.name()}. Change `DATA` if its `--data-dir` differs:

```sh
DATA=${owner.dataDir()} NOW=$(date +%s)
{ [ ! -e "$DATA/member/snap/db" ] || flock -w 60 "$DATA/member/snap/db" true || { echo etcd is still running; false; }; } &&
${owner.tool()} snapshot restore ${OwnerProcedure.SNAPSHOT} --data-dir "$DATA/restored-$NOW" \
    --name ${ShellText.quoted(member.name())} --initial-advertise-peer-urls ${ShellText.quoted(String.join(",", member.peerUrls()))} \
    --initial-cluster ${ShellText.quoted(owner.initialCluster())} \
    --initial-cluster-token restore-${owner.at().getEpochSecond()} &&
chown -R --reference="$DATA" "$DATA/restored-$NOW" &&
{ [ ! -e "$DATA/member" ] || mv -T "$DATA/member" "$DATA/member.before-$NOW"; } &&
mv -T "$DATA/restored-$NOW/member" "$DATA/member"
```

@else
The members are unknown, because the cluster has not responded. On every node, follow https://etcd.io/docs/latest/op-guide/recovery/ with:

```sh
${owner.tool()} snapshot restore --help
```
@endfor
