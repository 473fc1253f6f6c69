@import dev.quorate.Remedy
@param String problem
@param Remedy remedy
<div class="notice bad stack">
  <p><strong>Error:</strong> ${dev.quorate.Text.printable(problem)}</p>
  @template.command(remedy)
</div>
