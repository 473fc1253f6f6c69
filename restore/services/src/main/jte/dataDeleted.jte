@import dev.quorate.manager.spec.value.DnsLabel
@param Runbook book
!{var name = book.name();}
!{var options = book.readOptions();}
## Data was deleted or overwritten

Find the change. The output shows the last revision before it:

```sh
quorate backup log --deleted '' --since now-1d -c ${name}${options}
quorate backup log --prefix '' --since now-15m -c ${name}${options}
```

To restore only the affected keys into the running cluster, replace `REVISION` with that revision and `PREFIX` with the key prefix. The command shows its plan and asks for confirmation. To replace keys that have a different value, use `--on-conflict overwrite`:

```sh
quorate restore keys --prefix PREFIX --to-revision REVISION --into ${name} --on-conflict skip -c ${name}${options}
```

To read the old data in a separate cluster on this machine:

```sh
quorate restore run -c ${name} --to-revision REVISION --as ${DnsLabel.withSuffix(name, "-before")} --local 1${options}
```
