@import dev.quorate.Subcommand
@import dev.quorate.Text
@import dev.quorate.app.status.model.Statement.Topic
@param Frame frame
@param dev.quorate.app.status.LiveStatus.Entry entry
@param Chart chart
@param java.util.List<Lane> events
@param dev.quorate.app.activity.BackupTimeline timeline
@param TimeField field
@param RangeForm form = RangeForm.EMPTY
@param java.util.Optional<PlanSubject> subject = java.util.Optional.empty()
@param String selection
!{var at = subject.map(PlanSubject::at);}
@template.layout(frame = frame, content = @`
  @template.heading(frame, entry)
  @if(entry.status().isPresent())
    <section>
      @template.facts(Fact.recovery(entry.status().get()))
      <p><strong>Recovery:</strong> ${Text.printable(entry.status().get().statement(Topic.WINDOW).text())}</p>
    </section>
  @endif
  @if(timeline.scannedAt().isEmpty())
    <div class="notice warn stack">
      <p>Snapshots and archive coverage are unknown, because the daemon has not listed the backup store yet.</p>
      @template.command(Subcommand.BACKUP_STATUS.on(entry.name()))
    </div>
  @elseif(timeline.snapshots().isEmpty())
    <div class="notice warn stack">
      <p>There is no snapshot yet, so nothing can be restored.</p>
      @template.command(Subcommand.BACKUP_NOW.on(entry.name()))
    </div>
  @endif
  <section id="timeline">
    @template.ranges("Timeline", chart.range(), chart.range().links(frame.now(), at, selection))
    @template.chart(chart, chart.recovery(timeline), frame.now(), events, at.flatMap(chart::position).orElse(""), selection)
    @for(var kind : SpikeKind.values())
      !{var links = chart.spikes(kind);}
      @if(!links.isEmpty())
        <nav id="most-${kind.text()}" class="ranges">
          <small>Most ${kind.text()} per minute:</small>
          @for(var link : links)
            <a href="${link.url()}">${link.text()}</a>
          @endfor
        </nav>
      @endif
    @endfor
  </section>
  <%-- A refresh keeps this element, because planning reads the backup store, and the operator may be typing. --%>
  <section id="plan" hx-preserve>
    @if(subject.isPresent())
      <h2>${subject.get().title()}</h2>
      <div class="stack" hx-get="/clusters/${entry.name()}/plan?${subject.get().query()}" hx-trigger="load" hx-request='{"timeout":120000}'><p class="muted">Reading the backup store…</p></div>
      <h2>Another plan</h2>
    @else
      <h2>Restore or revert</h2>
      <p class="muted">Click a spike to get the command that reverts it, or any other point to see what a restore would lose. This page changes nothing.</p>
    @endif
    @template.planForm(entry.name(), chart.range(), "Show restore plan", field.problem(), @`
      @template.field("time", "Time (UTC)", field.text(), "YYYY-MM-DD HH:MM:SS", field.problem().isPresent())
    `)
    @template.planForm(entry.name(), chart.range(), "Show revert", form.problem(), @`
      @template.field("since", "Since (UTC)", form.since().text(), "YYYY-MM-DD HH:MM:SS", form.since().problem().isPresent())
      @template.field("until", "Until (UTC)", form.until().text(), "YYYY-MM-DD HH:MM:SS", form.until().problem().isPresent())
      @template.field("prefix", "Key prefix", form.prefix(), "/app/", form.problem().isPresent() && form.prefix().isEmpty())
    `)
    <small>For another time zone, add its name, such as Europe/Berlin. For 15 minutes ago, enter <span class="nowrap">now-15m</span>.</small>
  </section>
  !{var gaps = timeline.gaps().reversed().stream().filter(gap -> !gap.intended()).toList();}
  @if(!gaps.isEmpty())
    <section>
      <h2>Gaps</h2>
      @for(var gap : gaps.stream().limit(8).toList())
        <p>@template.mark(Mark.BAD)Revisions ${gap.revisions().first()} to ${gap.revisions().last()} cannot be restored: ${Text.printable(String.join("; ", gap.reasons()))} <small>${TimeRange.minute(gap.from())} to ${TimeRange.minute(gap.to())}</small></p>
      @endfor
      @template.command(Subcommand.BACKUP_STATUS.on(entry.name()).comment("lists " + Text.count(gaps.size(), "gap")))
    </section>
  @endif
  <div class="columns">
    <section>
      <div class="row"><h2>Latest snapshots</h2><small>${timeline.scannedAt().map(time -> timeline.snapshots().size() + " in the store at " + TimeRange.second(time)).orElse("unknown")}</small></div>
      @if(!timeline.snapshots().isEmpty())
        <table>
          <thead><tr><th>Taken (UTC)</th><th>Verified</th><th class="number">Revision</th><th class="number">Stored size</th></tr></thead>
          <tbody>
            @for(var snapshot : timeline.snapshots().reversed().stream().limit(8).toList())
              <tr>
                <td class="wide"><a href="${chart.planUrl(snapshot.takenAt())}">${TimeRange.second(snapshot.takenAt())}</a></td>
                <td data-label="Verified">@template.legend(Mark.of(snapshot), snapshot.level() + (snapshot.suspect() ? ", suspect" : ""))</td>
                <td data-label="Revision" class="number">${snapshot.revision()}</td>
                <td data-label="Stored size" class="number">${Text.size(snapshot.storedBytes())}</td>
              </tr>
            @endfor
          </tbody>
        </table>
      @endif
    </section>
    <section>
      <h2>Latest drills</h2>
      @for(var drill : timeline.drills().reversed().stream().limit(8).toList())
        <p><span class="muted">${TimeRange.second(drill.at())}</span> @template.state(Mark.of(drill), drill.problem().isEmpty() ? "passed" : "failed:") ${Text.printable(drill.problem().map(dev.quorate.Problem::text).orElse("in " + Text.duration(drill.seconds()) + ", revision " + drill.revision()))}</p>
      @else
        <p class="muted">No drill has run. A drill restores a backup into a scratch cluster and measures the time.</p>
        @template.command(Subcommand.DR_DRILL.on(entry.name()).withAll(entry.status().map(status -> status.backup().key().option()).orElse(java.util.List.of())))
      @endfor
    </section>
  </div>
`)
