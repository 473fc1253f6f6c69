@import dev.quorate.manager.spec.value.StoreAddress
@param Runbook book
@if(book.facts().backups().store().flatMap(StoreAddress::directory).orElse(null) instanceof java.nio.file.Path path)
@if(path.startsWith(book.facts().stateRoot()))
**The backup store is inside the state directory, so losing that directory also loses the backups.** Copy the backups elsewhere, or set another store in the spec.
@else
The backup store is a directory on this machine. Unless it is a network mount, copy it elsewhere, or it will be lost with the machine.
@endif
@endif
