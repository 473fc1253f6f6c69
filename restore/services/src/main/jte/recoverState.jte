@import dev.quorate.manager.spec.AdoptedSpec
@param Runbook book
!{var facts = book.facts();}
@if(book.hasEscrow())
@template.newManager(book)

```sh
quorate dr recover-manager -c ${book.name()}${book.escrowOptions()}
quorate daemon install${book.daemonOptions()}
```

The first command checks the escrow's signature, recovers the spec, the keys and the hosts' public keys, and takes over from the old manager. If the old manager returns, retire it with `cluster forget`.

### Without the escrow
@endif

@if(facts.sharedState().isPresent())
The keys and the journal are in the state at `${facts.sharedState().get()}`. Any machine can take over with `QUORATE_STATE`, the client certificate, and the age identity in `QUORATE_STATE_IDENTITY`. If the state cluster is lost, stop every daemon and restore that cluster from its own backup. Then check:
@elseif(facts.spec() instanceof AdoptedSpec)
The cluster is not affected, but it is no longer backed up. Existing backups can be restored as shown above. New backups in the same folder need the signing key from `${facts.stateRoot().toString()}`. If you have a copy of that directory, put it at the same path, then check:
@else
The state directory `${facts.stateRoot().toString()}` holds the CAs, the signing key and the journal, which are required to manage the cluster. If you have a copy, put it at the same path with the same owner, then check:
@endif

```sh
quorate cluster status -c ${book.name()}
quorate ops list
quorate daemon install${book.daemonOptions()}
```
