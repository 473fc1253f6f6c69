@param Runbook book
!{var sshKey = book.onServers() ? " Install the SSH key (%s) with mode 0600.".formatted(book.sshKeys()) : "";}
On a new machine, you need Quorate ${book.facts().toolVersion()} or later, ${book.needed()}.${sshKey} Put your copy of `daemon.yaml` in the state directory, or the daemon sends no notifications. Then run:
