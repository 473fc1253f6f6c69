@param Runbook book
!{var name = book.name();}
!{var successor = book.successor();}
```sh
quorate backup list -c ${name}${book.storeOptions()}
quorate restore plan -c ${name} --latest --as ${successor}${book.successorHosts()}${book.newMachineOptions()}
quorate restore run -c ${name} --latest --as ${successor}${book.successorHosts()}${book.newMachineOptions()}
```

@if(book.onServers())
These commands need `${successor}.yaml` from "Quorum is lost", and the SSH key that it names. On a new machine, record the host keys first with `quorate host trust -f ${successor}.yaml`.
@endif
