@import dev.quorate.Text
@param dev.quorate.app.activity.RestoreAdvice plan
@param java.time.Instant now
<%-- Only a long key makes a description longer, and its command has the whole key. --%>
!{int width = 300;}
<%-- An undo keeps all other changes, so it comes before a restore of the whole cluster. --%>
!{var undos = plan.commands().stream().filter(each -> each.isUndo()).toList();}
@for(var command : undos)
  <p class="with-keys"><strong>${Text.shortened(Text.printable(command.description()), width)}:</strong></p>
  @if(command.changes().isPresent())
    @template.facts(Fact.changes(command.changes().get()))
  @endif
  @template.command(command.command())
@endfor
@if(undos.stream().anyMatch(each -> each.changes().isPresent()))
  <p class="muted">etcd records no writer, so a revert takes back every change to these keys in the window. It shows its plan before it writes.</p>
@endif
@for(var burst : plan.deletions().stream().filter(each -> each.revert().isEmpty()).toList())
  <p>
    <strong>${Text.number(burst.keys())} ${burst.keys() == 1 ? "key" : "keys"} deleted</strong> under <code class="key">${burst.prefix().isEmpty() ? "any prefix" : Text.printable(burst.prefix())}</code>
    <small>${burst.timed() ? "from " + TimeRange.second(burst.from()) : "by " + TimeRange.second(burst.until())}, ${dev.quorate.backup.format.RevisionRange.text(burst.firstRevision(), burst.lastRevision())}</small>
  </p>
@endfor
@for(var note : plan.notes())
  <p class="notice warn with-keys">${Text.printable(note)}</p>
@endfor
@if(plan.problem().isPresent())
  <p class="notice bad"><strong>No plan:</strong> ${Text.printable(plan.problem().get().text())}</p>
@endif
@if(plan.point().isPresent())
  @if(!undos.isEmpty())
    <h2>Or restore the whole cluster</h2>
  @endif
  @template.facts(Fact.plan(plan.point().get()))
  <p class="muted">${String.join(" ", plan.point().get().explanation())}</p>
  <p><strong>Data loss if the whole cluster is restored:</strong> ${plan.point().get().loss()} <small>as of ${TimeRange.second(now)}</small></p>
@endif
@for(var command : plan.commands().stream().filter(each -> !undos.contains(each)).toList())
  <p class="with-keys">${Text.shortened(Text.printable(command.description()), width)}:</p>
  @template.command(command.command())
@endfor
