@param Mark mark
@param String text
<span class="state ${mark.color}">@template.mark(mark)${text}</span>
