@param String cluster
@param TimeRange range
@param String button
@param java.util.Optional<String> problem
@param gg.jte.Content fields
<form action="/clusters/${cluster}/recovery#plan">
  @for(var parameter : range.parameters().entrySet())
    <input type="hidden" name="${parameter.getKey()}" value="${parameter.getValue()}">
  @endfor
  ${fields}
  <button>${button}</button>
</form>
@if(problem.isPresent())
  @template.problem(problem.get(), dev.quorate.Remedy.NONE)
@endif
