@param String name
@param String label
@param String value
@param String placeholder
@param boolean invalid
<label>${label}<input id="${name}" name="${name}" value="${dev.quorate.Text.printable(value)}" placeholder="${placeholder}" required autocomplete="off" autocapitalize="off" spellcheck="false" aria-invalid="${String.valueOf(invalid)}"></label>
