@param Mark mark
@param String text
<span>@template.mark(mark)${text}</span>
