@import dev.quorate.Remedy
@import dev.quorate.RemedyStep
@import dev.quorate.Text
@import dev.quorate.manager.release.Machine
@param Remedy remedy
!{var steps = Machine.current().remedies().render(remedy).steps();}
@for(int i = 0; i < steps.size(); i++)
  !{var step = steps.get(i);}
  !{var label = step.alternative() ? "Or:" : "Then:";}
  !{var text = Text.printable(step.text() + (step.comment().isEmpty() ? "" : "  # " + step.comment()));}
  @if(step.kind() == RemedyStep.Kind.CHECK || step.kind() == RemedyStep.Kind.REPEAT)
    <p>@if(i > 0)<strong>${label}</strong> @endif${text}</p>
  @else
    <div class="command">@if(i > 0)<strong>${label}</strong>@endif<code>${text}</code><button type="button">Copy</button></div>
  @endif
@endfor
