@param Runbook book
!{var name = book.name();}
!{var successor = book.successor();}
@if(book.onServers())
Write a `SPEC` for the cluster `${successor}`, with its `hosts` and the SSH key. On a server whose old member still runs, choose another `clientPort` and `peerPort`.
@endif

Restore the latest point into a new cluster, on any machine with Quorate. Then give each client the new endpoints, and a certificate for its user name:

```sh
@if(book.onServers())
quorate host trust -f SPEC
@endif
quorate restore run -c ${name} --latest --as ${successor}${book.successorHosts()}${book.newMachineOptions()}
quorate cluster endpoints -c ${successor}
quorate certs issue app --to-dir app-certs -c ${successor}
quorate daemon install
```
