@import dev.quorate.manager.spec.value.DnsLabel
@param Runbook book
@param boolean kubernetes = false
!{var name = book.name();}
!{var options = book.readOptions();}
## Data was deleted or overwritten

@if(kubernetes)
List the deleted objects, with the command that undoes each incident:

```sh
quorate kube deleted -o wide -c ${name}${options}
```

A revert takes back other changes too, field by field, through the API server. Replace `NAMESPACE` and the times. The plan lists the writers, and `--by MANAGER` selects one. Then remove `--dry-run`:

```sh
quorate kube revert -n NAMESPACE --since now-15m --until now --dry-run --kubeconfig /etc/kubernetes/admin.conf -c ${name}${options}
```
@else
Find the change. The first command lists deletions, and prints the command that undoes them. The second lists all changes:

```sh
quorate backup log --deleted '' --since now-1d -c ${name}${options}
quorate backup log --prefix '' --since now-15m -c ${name}${options}
```

A revert changes only the affected keys in the running cluster. It shows its plan and asks for confirmation. Replace `PREFIX` with the key prefix, and `RANGE` with the revisions of the accident, as in `5120-5199`. The first command undoes only deletions. The second undoes every change, so it also deletes the keys that were created:

```sh
quorate revert --deleted PREFIX --revisions RANGE -c ${name}${options}
quorate revert --prefix PREFIX --revisions RANGE -c ${name}${options}
```
@endif

To read the old data in a separate cluster on this machine, replace `REVISION` with the last revision before the accident:

```sh
quorate restore run -c ${name} --to-revision REVISION --as ${DnsLabel.withSuffix(name, "-before")} --local 1${options}
```
