@import dev.quorate.MarkdownText
@import dev.quorate.manager.spec.AdoptedSpec
@import dev.quorate.manager.spec.ManagedSpec
@import dev.quorate.Text
@import dev.quorate.ShellText
@import java.time.Duration
@param Runbook book
!{var facts = book.facts();}
!{var backup = facts.spec().backup();}
!{var name = book.name();}
# Disaster recovery runbook: ${name}

Generated ${Text.time(facts.at())} by Quorate ${facts.toolVersion()}. Regenerate it after every change with `quorate dr runbook -c ${name}${book.storeOverride()}`, and store a copy on another machine.

| | |
|---|---|
| etcd | ${book.etcd()} |
@if(facts.sharedState().isPresent())
| Shared state | `${facts.sharedState().get()}` |
@else
| State directory | `${facts.stateRoot().toString()}` |
@endif
| Notifications | `daemon.yaml` in `${facts.stateRoot().toString()}`, if you use it. No backup or escrow contains this file, so keep a copy with your secrets. |
@if(book.onServers())
| SSH key | ${book.sshKeys()}. No backup, escrow or recovery kit contains it, so keep a copy with your secrets. |
@endif
@if(facts.hasKit())
| Recovery kit | `${book.kit()}` in the commands below stands for your copy. It gives full control, so delete it from the manager after use. |
@endif
| Backup store | `${book.store()}`, folder `${name}` |
| Signing key | `${facts.fingerprint()}` |
@if(facts.backups().problem().isPresent())
| Latest backup | unknown: ${MarkdownText.cell(facts.backups().problem().get().text())} |
@elseif(facts.backups().newest().isPresent())
!{var newest = facts.backups().newest().get();}
| Latest backup | `${newest.id().toString()}`, revision ${newest.manifest().revision()}, verified: ${newest.level().text()}, ${Text.age(Duration.between(newest.manifest().takenAt(), facts.at()))} old at generation time |
@else
| Latest backup | **none**; run `quorate backup now -c ${name}${book.storeOverride()}` |
@endif
@if(facts.backups().window().isPresent())
!{var window = facts.backups().window().get();}
| Recovery window | revisions ${window.first()} to ${window.last()}, until ${Text.time(window.end())} |
@else
| Recovery window | unknown |
@endif
@if(facts.backups().lastDrill().isPresent())
!{var drill = facts.backups().lastDrill().get();}
| Last drill | ${Text.time(drill.at())}, ${drill.passed() ? "passed" : "**failed**"}, took ${PhaseTimes.of(drill.phases()).text(true)} |
@else
| Last drill | **none**; the recovery time has not been measured |
@endif
@if(backup.secondary().isPresent())
| Secondary store | If the backup store is lost, use `${ShellText.arguments(backup.secondary().get().arguments()).strip()}` in the commands below. |
@endif
@if(facts.encrypted())
| Encrypted for | ${String.join(", ", backup.recipients())}${facts.hasKit() ? "" : ". Replace `FILE` below with the identity file of a recipient."} |
@endif
@if(book.hasEscrow())
| Escrow recipients | ${String.join(", ", backup.escrow())}${facts.hasKit() ? "" : ". Replace `ESCROW_IDENTITY` below with the identity file of a recipient."} |
@endif

@if(facts.spec() instanceof ManagedSpec managed)
| Host | Address | Client port | Peer port | Data directory |
|---|---|---|---|---|
@for(var host : managed.hosts())
| ${host.name()} | ${host.address()} | ${host.clientPort()} | ${host.peerPort()} | `${host.dataDir().toString()}` |
@endfor
@else
| Member | ID | Peer URLs | Version |
|---|---|---|---|
@for(var member : facts.known().members())
| ${MarkdownText.cell(member.name())} | ${member.id()} | ${MarkdownText.cell(String.join(", ", member.peerUrls()))} | ${MarkdownText.cell(member.version().orElse("unknown"))} |
@endfor
@endif

In any incident, start with:

```sh
quorate cluster status -c ${name}
quorate backup list -c ${name}${book.storeOverride()}
```

@if(facts.spec() instanceof ManagedSpec)
@template.managed(book)
@elseif(facts.spec() instanceof AdoptedSpec adopted && adopted.access().statefulSet().isPresent())
@template.statefulSet(book, book.owner(adopted), adopted.access().statefulSet().get())
@elseif(facts.spec() instanceof AdoptedSpec adopted)
@template.external(book, book.owner(adopted))
@endif

## Test the restore

A drill restores into a scratch cluster, compares every key and removes the cluster. It also measures the recovery time.

```sh
quorate dr drill -c ${name}${book.readOptions()}
quorate dr status -c ${name}${book.storeOverride()}
```
