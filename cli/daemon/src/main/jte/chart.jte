@param Chart chart
@param java.util.List<Lane> lanes
@param java.time.Instant time
@param java.util.List<Lane> events = java.util.List.of()
@param String cursor = ""
@param String selection = ""
!{var ticks = chart.ticks();}
!{var now = chart.position(time).orElse("");}
!{var all = java.util.stream.Stream.concat(lanes.stream(), events.stream()).toList();}
!{var legend = Legend.of(all);}
@if(!legend.lines().isEmpty())
  <div class="legend">
    @for(var line : legend.lines())
      <span><svg class="sample" aria-hidden="true"><path class="${line.style()}" d="M0 5H28"/></svg>${line.meaning()}</span>
    @endfor
  </div>
@endif
<div>
  @for(var lane : all)
    !{var top = lane.scale().isEmpty() ? 4 : 28;}
    <svg class="chart" height="${top + lane.height() + (lane.scale().isEmpty() ? 4 : 10)}" role="group" aria-label="${lane.title()}">
      <text class="title" x="-74" y="${lane.scale().isEmpty() ? 16 : 13}">${lane.title()}</text>
      <g transform="translate(0 ${top})">
        @for(var tick : ticks)
          <line x1="${tick.x()}" x2="${tick.x()}" y2="${lane.height()}"/>
        @endfor
        @for(int i = 0; i < lane.scale().size(); i++)
          !{var y = i * lane.height() / (lane.scale().size() - 1);}
          <line x2="100%" y1="${y}" y2="${y}"/><text x="-6" y="${y + 4}" text-anchor="end">${lane.scale().get(i)}</text>
        @endfor
        @for(var box : lane.boxes())
          <rect class="${box.style()}" x="${box.x()}" width="${box.width()}" y="${lane.height() - lane.height(box)}" height="${lane.height(box)}"/>
          @if(!box.text().isEmpty())
            <svg class="clipped" x="${box.x()}" width="${box.width()}"><text x="5" y="12">${box.text()}</text></svg>
          @endif
        @endfor
        @if(!lane.lines().isEmpty())
          <svg width="100%" height="${lane.height()}" viewBox="0 0 100 100" preserveAspectRatio="none">
            @for(var line : lane.lines())
              <path class="${line.style()}" d="${line.path()}"/>
            @endfor
          </svg>
        @endif
        @for(var target : lane.targets())
          <a href="${target.url()}" tabindex="-1"><rect class="hit" x="${target.x()}" width="${target.width()}" height="${lane.height()}"><title>${target.tooltip()}</title></rect></a>
        @endfor
        @for(var point : lane.points())
          <a href="${point.url()}" tabindex="-1" class="${point.mark().color}"><title>${point.tooltip()}</title><circle class="hit" cx="${point.x()}" cy="8" r="9"/><use href="#${point.mark().shape}" x="${point.x()}" y="8"/></a>
        @endfor
        @if(!now.isEmpty())
          <line class="now" x1="${now}" x2="${now}" y1="-4" y2="${lane.height() + 4}"/>
          @if(lane == lanes.getFirst())<text x="${now}" y="-6" text-anchor="end">now</text>@endif
        @endif
        @if(!cursor.isEmpty())
          <line class="cursor" x1="${cursor}" x2="${cursor}" y1="-4" y2="${lane.height() + 4}"/>
        @endif
      </g>
    </svg>
  @endfor
  <svg class="chart" height="18">
    <text x="-74" y="13">UTC</text>
    @for(var tick : ticks)
      <a href="?${tick.query()}${selection}" class="${tick.minor() ? "minor" : null}"><title>Zoom in</title><text x="${tick.x()}" y="13" text-anchor="middle">${tick.text()}</text></a>
    @endfor
  </svg>
</div>
<div class="legend">
  @for(var each : legend.marks().entrySet())
    @template.legend(each.getKey(), each.getValue())
  @endfor
  @if(!cursor.isEmpty())
    <span><svg class="mark" aria-hidden="true"><line class="cursor" x1="50%" x2="50%" y2="100%"/></svg>selected time</span>
  @endif
</div>
