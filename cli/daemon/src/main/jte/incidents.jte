@import dev.quorate.Text
@param java.util.List<dev.quorate.app.activity.IncidentPeriod> incidents
@param dev.quorate.Remedy listAll
!{var shown = incidents.stream().limit(10).toList();}
<table>
  <thead><tr><th>Start (UTC)</th><th>Duration</th><th>Severity</th><th class="rest">Cause</th></tr></thead>
  <tbody>
    @for(var incident : shown)
      <tr>
        <td class="nowrap wide muted">${TimeRange.second(incident.startedAt())}</td>
        <td data-label="Duration" class="${incident.unobserved().isEmpty() ? "nowrap" : "nowrap double"}">${incident.durationText()}</td>
        <td data-label="Severity">@template.state(Mark.of(incident.severity()), incident.severity().text())</td>
        <td class="wide">${Text.printable(incident.cause())}</td>
      </tr>
    @endfor
  </tbody>
</table>
@if(shown.size() < incidents.size())
  @template.command(listAll.comment("lists all " + incidents.size()))
@endif
