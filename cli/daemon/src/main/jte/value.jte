@param Fact fact
@if(fact.mark().isPresent())@template.state(fact.mark().get(), fact.value())@else${fact.value()}@endif
<small>${fact.detail()}</small>
