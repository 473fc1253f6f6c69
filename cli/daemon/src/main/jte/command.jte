@import dev.quorate.Remedy
@import dev.quorate.RemedyStep
@import dev.quorate.Text
@import dev.quorate.manager.release.Machine
@param Remedy remedy
@for(var step : Machine.current().remedies().render(remedy).steps())
  @if(step.kind() == RemedyStep.Kind.CHECK || step.kind() == RemedyStep.Kind.REPEAT)
    <p>${Text.printable(step.line())}</p>
  @else
    <div class="command"><code>${Text.printable(step.line())}</code><button type="button">Copy</button></div>
  @endif
@endfor
