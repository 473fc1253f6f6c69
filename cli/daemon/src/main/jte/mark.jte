@param Mark mark
<svg class="mark ${mark.color}" viewBox="-6.5 -6.5 13 13" aria-hidden="true"><use href="#${mark.shape}"/></svg>