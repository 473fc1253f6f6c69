@import dev.quorate.Text
@param String lines
@for(var line : lines.lines().map(Text::printable).toList())
  <%-- Some remedies are instructions and not commands. --%>
  @if(line.matches("(quorate|sudo|ssh|systemctl|journalctl|etcdctl|age-keygen) .*"))
    <div class="command"><code>${line}</code><button type="button">Copy</button></div>
  @else
    <p>${line}</p>
  @endif
@endfor
