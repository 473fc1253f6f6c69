@import dev.quorate.Text
@param String heading
@param java.util.List<dev.quorate.app.cluster.HistoryItem> items
@param dev.quorate.Remedy listAll
!{var shown = items.stream().limit(15).toList();}
<table>
  <thead><tr><th>Time (UTC)</th><th>${heading}</th><th>User</th><th>Result</th></tr></thead>
  <tbody>
    @for(var item : shown)
      <tr>
        <td class="nowrap wide muted">${TimeRange.second(item.openedAt())}</td>
        <td class="wide">
          @if(item.change().isPresent())
            <strong>${Text.printable(item.change().get())}</strong> <span class="muted">(${Text.printable(item.title())})</span>
          @elseif(item.id().isPresent())
            <strong>${Text.printable(item.title())}</strong>
          @else
            ${Text.printable(item.title())}
          @endif
        </td>
        <td data-label="User">${item.user()}</td>
        <td data-label="Result" class="double result">${item.closedAt().map(end -> "lasted " + Text.age(java.time.Duration.between(item.openedAt(), end))).orElse(Text.printable(item.result()))}</td>
      </tr>
    @endfor
  </tbody>
</table>
@if(shown.size() < items.size())
  @template.command(listAll.comment("lists all " + items.size()))
@endif
