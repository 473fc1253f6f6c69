@param String problem
@param String remedy
<div class="notice bad stack">
  <p><strong>Error:</strong> ${dev.quorate.Text.printable(problem)}</p>
  @template.command(remedy)
</div>
