@import dev.quorate.Subcommand
@import dev.quorate.Text
@param Frame frame
@param dev.quorate.app.status.LiveStatus.Entry entry
@param boolean namesCause = true
!{var verdict = HealthLabel.of(entry, frame.now());}
!{var staleness = entry.staleness(frame.now());}
<div class="row">
  <h1>${entry.name()}</h1>
  <a id="verdict" href="/clusters/${entry.name()}">@template.state(verdict.mark, verdict.name())</a>
  @if(entry.status().isPresent())
    !{var status = entry.status().get();}
    <small>${status.mode()} · revision ${status.revision().map(String::valueOf).orElse("unknown")} · backups in ${status.backup().store()}${status.backup().encrypted() ? ", encrypted" : ""}</small>
  @endif
</div>
@if(staleness.isPresent())
  <div class="notice warn stack">
    <p>${entry.status().isEmpty() ? "The status is unknown" : "The status is out of date"}: ${Text.printable(staleness.get())}</p>
    @template.command(Subcommand.CLUSTER_STATUS.on(entry.name()))
  </div>
@endif
@if(namesCause)
  @for(var incident : entry.status().stream().flatMap(each -> each.incidents().stream()).filter(each -> each.first().needsAttention()).limit(1).toList())
    <p class="notice ${Mark.of(incident.first()).color}">${Text.printable(incident.causes().getFirst())} · <a href="/clusters/${entry.name()}#conditions">What to do</a></p>
  @endfor
@endif
