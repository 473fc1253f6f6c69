@param Runbook book
To roll back the whole cluster in place, run the following command. It saves the current state, and shows which writes are lost before it asks for confirmation:

```sh
quorate restore run -c ${book.name()} --to-revision REVISION --in-place${book.readOptions()}
```

If that was a mistake, return to the state before the restore:

```sh
quorate restore undo -c ${book.name()}${book.readOptions()}
```
