@import dev.quorate.Remedy
@import dev.quorate.Subcommand
@import dev.quorate.Text
@import java.util.List
@import java.util.Locale
@import java.util.Optional
@param Frame frame
@param dev.quorate.app.status.LiveStatus.Entry entry
@param Chart chart
@param List<dev.quorate.app.cluster.HistoryItem> history
@template.layout(frame = frame, content = @`
  @template.heading(frame, entry)
  @if(entry.status().isPresent())
    !{var status = entry.status().get();}
    !{var decisions = status.automation().decision().stream().flatMap(each -> each.all()).filter(each -> !each.healthy()).filter(each -> !status.explains(each)).toList();}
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
          !{var operation = status.operation().get();}
          <p class="notice"><strong>Operation in progress:</strong> <code>${Text.printable(operation.command())}</code> <small>started by ${operation.user()} ${status.protection().ago(operation.since())}</small></p>
        @endif
        @for(var decision : decisions)
          <div class="notice stack">
            <p><strong>Automatic repair:</strong> ${Text.printable(decision.message())} <small>${decision.label()}, since ${TimeRange.second(decision.since())}</small></p>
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
          <thead><tr><th>Member</th><th>State</th><th>Role</th><th>Zone</th><th>Endpoint</th><th>Version</th><th class="number">DB size</th><th class="number">In use</th><th class="number">Lag</th></tr></thead>
          <tbody>
            @for(var member : status.members())
              <tr>
                <td class="name"><strong>${member.label()}</strong></td>
                <td>@template.state(Mark.of(member.state()), member.state().name().toLowerCase(Locale.ROOT))</td>
                <td data-label="Role">${member.knownRole().orElse("-")}</td>
                <td data-label="Zone">${status.spec().host(member.host()).map(host -> host.zone()).filter(zone -> !zone.isEmpty()).orElse("-")}</td>
                <td data-label="Endpoint" class="double">${member.clientUrl().orElse("-")}</td>
                <td data-label="Version">${member.version().orElse("-")}</td>
                <td data-label="DB size" class="number">${member.dbSize().map(Text::size).orElse("-")}</td>
                <td data-label="In use" class="number">${member.dbSizeInUse().map(Text::size).orElse("-")}</td>
                <td data-label="Lag" class="number">${member.lag().map(Text::number).orElse("-")}</td>
              </tr>
              @if(member.problem().isPresent())
                <tr class="cause"><td></td><td class="wide muted" colspan="8">${Text.printable(member.problem().get())}</td></tr>
              @endif
            @endfor
          </tbody>
        </table>
      @endif
    </section>
  @endif
  <section>
    @template.ranges("Activity", chart.range(), chart.range().links(frame.now(), Optional.empty(), ""))
    @template.chart(chart = chart, lanes = List.of(chart.database(), chart.puts(), chart.deletes()), time = frame.now())
    <div class="legend">
      @template.legend(Mark.SOLID, "size in use")
      @template.legend(Mark.PALE, "free pages, or writes that were archived late")
      @template.legend(Mark.NO_DATA, "not observed")
    </div>
  </section>
  <section id="history">
    <h2>History</h2>
    @if(history.isEmpty())
      <p class="muted">No operations yet.</p>
    @else
      !{var shown = history.stream().limit(15).toList();}
      <table>
        <thead><tr><th>Time (UTC)</th><th>Operation</th><th>User</th><th>Result</th></tr></thead>
        <tbody>
          @for(var item : shown)
            <tr>
              <td class="nowrap wide muted">${TimeRange.second(item.openedAt())}</td>
              <td class="wide">${Text.printable(item.title())}</td>
              <td data-label="User">${item.user()}</td>
              <td data-label="Result" class="double">${Text.printable(item.result())}</td>
            </tr>
          @endfor
        </tbody>
      </table>
      @if(shown.size() < history.size())
        @template.command(Subcommand.CLUSTER_HISTORY.on(entry.name()).comment("lists all " + history.size()))
      @endif
    @endif
  </section>
`)
