@import dev.quorate.MarkdownText
@param OwnerProcedure owner
@for(var member : owner.started())
On the node of member ${MarkdownText.literal(member.name())}. Change `DATA` if its `--data-dir` differs:

```sh
${owner.setData(member.name())}
${owner.install(member)}
```

@else
The members are unknown, because the cluster has not responded. On every node, follow https://etcd.io/docs/latest/op-guide/recovery/ with the tool of an etcd release:

```sh
${owner.tool()} snapshot restore --help
```
@endfor
