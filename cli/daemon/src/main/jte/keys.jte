@import dev.quorate.Remedy
@import dev.quorate.Subcommand
@import dev.quorate.Text
@param Frame frame
@param dev.quorate.app.status.LiveStatus.Entry entry
@param dev.quorate.app.activity.KeyUsage usage
@template.layout(frame = frame, content = @`
  @template.heading(frame, entry)
  <section id="database">
    <div class="row">
      <h2>Running database</h2>
      <small>${usage.database().map(each -> "on " + each.member() + ", which has the largest").orElse("")}</small>
    </div>
    @if(usage.database().isPresent())
      @template.facts(KeyFacts.of(usage.database().get(), entry.status().orElseThrow()))
    @else
      <p class="muted">The size is unknown, because no member has reported it.</p>
    @endif
  </section>
  @for(var notice : usage.notices())
    <div class="notice warn stack">
      <p>${Text.printable(notice.text())}</p>
      @template.command(notice.command().orElse(Remedy.NONE))
    </div>
  @endfor
  @if(usage.analyzing())
    <p class="notice">Analyzing the newest snapshot. This page shows its sizes when that has finished.</p>
  @endif
  @if(usage.snapshot().isPresent())
    !{var snapshot = usage.snapshot().get();}
    !{long revision = usage.database().flatMap(each -> each.revision()).orElse(snapshot.revision());}
    <section id="snapshot">
      <div class="row">
        <h2>Snapshot of ${TimeRange.second(snapshot.takenAt())} UTC</h2>
        <small>${Text.ago(java.time.Duration.between(snapshot.takenAt(), frame.now()))} · revision ${snapshot.revision()} · ${snapshot.id()}</small>
      </div>
      @template.facts(KeyFacts.of(snapshot))
      @if(revision != snapshot.revision())
        <div class="notice stack">
          <p>The cluster is now at revision ${revision}. These sizes and those below do not include the changes since the snapshot.</p>
          <%-- While a notice or an analysis is shown, another snapshot may not help. --%>
          @if(usage.notices().isEmpty() && !usage.analyzing())
            @template.command(Subcommand.BACKUP_NOW.on(entry.name()).comment("updates the sizes"))
          @endif
        </div>
      @endif
    </section>
  @endif
  <section id="prefixes">
    <div class="row">
      <h2>Prefixes</h2>
      <small>
        ${usage.snapshot().map(each -> "Keys and sizes are from the snapshot at revision " + each.revision() + ".").orElse("")}
        ${usage.writesAt().map(time -> "Rates are averages over up to an hour, until " + TimeRange.second(time) + " UTC.").orElse("")}
      </small>
    </div>
    @if(usage.prefixes().isEmpty())
      <p class="muted">${usage.snapshot().isPresent() ? "The snapshot contains no keys." : "No prefixes are known yet."}</p>
    @else
      !{double total = usage.snapshot().map(each -> each.total().bytes() + each.total().historyBytes()).orElse(0L);}
      <table>
        <thead><tr><th>Prefix</th><th class="share">Share of the data</th><th class="number">Keys</th><th class="number">Size</th><th class="number">Old versions</th><th class="number">Puts/min</th><th class="number">Deletes/min</th><th class="number">Written/min</th></tr></thead>
        <tbody>
          @for(var prefix : usage.prefixes())
            <tr>
              <td class="wide">@if(prefix.prefix().isEmpty())<span class="muted">other keys</span>@else<code class="key">${Text.printable(prefix.prefix())}</code>@endif</td>
              !{boolean absent = prefix.size().filter(each -> each.bytes() + each.historyBytes() == 0).isPresent();}
              <td class="wide muted">@if(absent)not in the snapshot@elseif(prefix.size().isPresent())
                !{var size = prefix.size().get();}
                <svg class="bar accent" role="img" aria-label="${Math.round(100 * (size.bytes() + size.historyBytes()) / total)}%"><rect height="100%" width="${Chart.percent((size.bytes() + size.historyBytes()) / total)}" opacity=".35"/><rect height="100%" width="${Chart.percent(size.bytes() / total)}"/></svg>
              @endif</td>
              <td data-label="Keys" class="number">${prefix.size().map(size -> Text.number(size.keys())).orElse("unknown")}</td>
              <td data-label="Size" class="number">${prefix.size().map(size -> Text.size(size.bytes())).orElse("unknown")}</td>
              <td data-label="Old versions" class="number">${prefix.size().map(size -> Text.size(size.historyBytes())).orElse("unknown")}</td>
              <td data-label="Puts/min" class="number">${prefix.perMinute().map(rate -> Fact.rate(rate.puts())).orElse("unknown")}</td>
              <td data-label="Deletes/min" class="number">${prefix.perMinute().map(rate -> Fact.rate(rate.deletes())).orElse("unknown")}</td>
              <td data-label="Written/min" class="number">${prefix.perMinute().map(rate -> Text.size(Math.round(rate.bytes()))).orElse("unknown")}</td>
            </tr>
          @endfor
        </tbody>
      </table>
      @if(total > 0)
        <div class="legend">
          @template.legend(Mark.SOLID, "keys and values")
          @template.legend(Mark.PALE, "old versions")
        </div>
      @endif
    @endif
  </section>
  @if(usage.snapshot().filter(each -> !each.largest().isEmpty()).isPresent())
    <section id="largest">
      <h2>Largest keys in the snapshot</h2>
      <table>
        <thead><tr><th>Key</th><th class="number">Size</th></tr></thead>
        <tbody>
          @for(var key : usage.snapshot().get().largest())
            <tr><td class="wide"><code class="key">${Text.printable(key.key())}</code></td><td class="number">${Text.size(key.bytes())}</td></tr>
          @endfor
        </tbody>
      </table>
    </section>
  @endif
`)
