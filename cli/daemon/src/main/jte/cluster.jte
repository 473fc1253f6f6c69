@import dev.quorate.Remedy
@import dev.quorate.Subcommand
@import dev.quorate.Text
@import dev.quorate.app.status.model.Statement.Topic
@import java.util.List
@import java.util.Locale
@import java.util.Optional
@param Frame frame
@param dev.quorate.app.status.LiveStatus.Entry entry
@param Chart chart
@param MemberChart members
@param List<Lane> events
@param List<dev.quorate.app.cluster.HistoryItem> history
@param List<dev.quorate.app.activity.IncidentPeriod> incidents
@template.layout(frame = frame, content = @`
  @template.heading(frame, entry, false)
  @if(entry.status().isPresent())
    !{var status = entry.status().get();}
    !{var decisions = status.openDecisions();}
    <section>@template.facts(Fact.summary(status))</section>
    @if(!status.conditions().isEmpty() || !decisions.isEmpty() || status.operation().isPresent())
      <section id="conditions">
        <h2>Conditions</h2>
        @for(var incident : status.incidents())
          !{var condition = incident.first();}
          <div class="notice stack ${Mark.of(condition).color}">
            <p>
              @template.state(Mark.of(condition), condition.reason().text()) ${Text.printable(incident.summary())}
              <small>${condition.severity().text()}${condition.since().map(time -> ", since " + TimeRange.second(time)).orElse("")}</small>
            </p>
            @if(incident.impact().isPresent())<p><strong>Impact:</strong> ${incident.impact().get()}</p>@endif
            @if(incident.coverage().isPresent())<p><strong>Backups:</strong> ${incident.coverage().get()}</p>@endif
            <%-- During an outage, the steps for mere warnings would push the members off the screen. --%>
            @if(condition.affectsHealth() || !status.incidents().getFirst().first().affectsHealth())
              @template.command(incident.next().orElse(Remedy.NONE))
            @endif
          </div>
        @endfor
        @if(status.operation().filter(each -> decisions.isEmpty() || !each.user().equals("daemon")).isPresent())
          <p class="notice"><strong>Operation in progress:</strong> ${Text.printable(status.statement(Topic.OPERATION).text())}</p>
        @endif
        @for(var decision : decisions)
          <div class="notice stack">
            <p><strong>Daemon:</strong> ${Text.printable(decision.text())} <small>since ${TimeRange.second(decision.since())}</small></p>
            @template.command(status.unlisted(decision.remedy().orElse(Remedy.NONE)))
          </div>
        @endfor
      </section>
    @endif
    <section id="members">
      <h2>Members</h2>
      @if(status.members().isEmpty())
        <p class="muted">The members are unknown, because no member responded.</p>
      @else
        <table>
          <thead><tr><th>Member</th><th>State</th><th>Role</th><th>Host</th><th>Endpoint</th><th>Version</th><th class="number">DB size</th><th class="number">In use</th><th class="number">Lag</th><th class="number">Sync p99</th><th class="number">Commit p99</th><th class="number">Round trip</th></tr></thead>
          <tbody>
            @for(var member : status.members())
              <tr>
                <td class="name"><strong>${member.label()}</strong></td>
                <td>@template.state(Mark.of(member.state()), member.state().name().toLowerCase(Locale.ROOT))</td>
                <td data-label="Role">${member.knownRole().orElse("-")}</td>
                <td data-label="Host">${member.host().isEmpty() ? "-" : member.host()}${status.spec().host(member.host()).map(host -> host.zone()).filter(zone -> !zone.isEmpty()).map(zone -> ", zone " + zone).orElse("")}</td>
                <td data-label="Endpoint" class="double">${member.clientUrl().orElse("-")}</td>
                <td data-label="Version">${member.version().orElse("-")}</td>
                <td data-label="DB size" class="number">${member.dbSize().map(Text::size).orElse("-")}</td>
                <td data-label="In use" class="number">${member.dbSizeInUse().map(Text::size).orElse("-")}</td>
                <td data-label="Lag" class="number">${member.lag().map(Text::number).orElse("-")}</td>
                @for(var fact : Fact.latencies(status, member))
                  <td data-label="${fact.label()}" class="number">@template.value(fact)</td>
                @endfor
              </tr>
              @if(member.problem().isPresent())
                <tr class="cause"><td></td><td class="wide muted" colspan="11">${Text.printable(member.problem().get().text())}</td></tr>
              @endif
            @endfor
          </tbody>
        </table>
      @endif
    </section>
    <section id="statements">
      <h2>Status in full</h2>
      <table>
        <tbody>
          @for(var statement : status.statements())
            <tr><td class="nowrap wide muted">${Fact.heading(statement.topic())}</td><td class="wide">${Text.printable(statement.text())}</td></tr>
          @endfor
        </tbody>
      </table>
    </section>
  @endif
  !{var performance = entry.status().flatMap(each -> each.performance());}
  <section id="activity">
    @template.ranges("Activity", chart.range(), chart.range().links(frame.now(), Optional.empty(), ""))
    @for(var growth : performance.flatMap(each -> each.growth()).stream().toList())
      <p>The data grows by ${Text.size(growth.bytesPerDay())} a day. At this rate, the quota is reached in ${growth.timeLeft(frame.now())}.</p>
    @endfor
    @template.chart(chart = chart, events = events, lanes = List.of(chart.database(), chart.puts(), chart.deletes()), time = frame.now())
  </section>
  <section id="performance">
    <h2>Performance</h2>
    @for(var member : performance.map(each -> each.members()).orElse(List.of()))
      @if(member.problem().isPresent())
        <p class="muted">No metrics from ${Text.printable(member.name())} at ${TimeRange.minute(performance.get().measuredAt())}: ${Text.printable(member.problem().get().text())}</p>
      @endif
    @endfor
    @if(members.members().isEmpty())
      <p class="muted">Nothing was measured in this range. The first values appear about two minutes after the daemon starts.</p>
    @else
      @template.chart(chart = chart, events = events, lanes = members.lanes(), time = frame.now())
    @endif
  </section>
  <section id="incidents">
    <h2>Incidents</h2>
    @if(incidents.isEmpty())
      <p class="muted">The daemon has observed no incidents.</p>
    @else
      @template.incidents(incidents, Subcommand.CLUSTER_HISTORY.on(entry.name()))
    @endif
  </section>
  <section id="history">
    <h2>History</h2>
    !{var changes = history.stream().filter(item -> !item.pastWait()).toList();}
    !{var waits = history.stream().filter(item -> item.pastWait()).toList();}
    @if(changes.isEmpty())
      <p class="muted">No operations yet.</p>
    @else
      @template.history("Change", changes, Subcommand.CLUSTER_HISTORY.on(entry.name()))
    @endif
    @if(!waits.isEmpty())
      <details id="waits">
        <summary>${Text.count(waits.size(), "period")} in which the daemon only waited</summary>
        @template.history("Wait", waits, Subcommand.CLUSTER_HISTORY.on(entry.name()).with("--waits"))
      </details>
    @endif
  </section>
`)
