@param Mark mark
<svg class="mark ${mark.color}" viewBox="-7 -7 14 14" aria-hidden="true"><use href="#${mark.shape}"/></svg>