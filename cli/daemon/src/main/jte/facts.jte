@param java.util.List<Fact> facts
<dl class="facts">
  @for(var fact : facts)
    <div><dt>${fact.label()}</dt><dd>@template.value(fact)</dd></div>
  @endfor
</dl>
