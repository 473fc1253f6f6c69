@param String title
@param TimeRange range
@param java.util.List<Frame.Link> links
<div class="row">
  <h2>${title}</h2>
  <small>${TimeRange.minute(range.from())} to ${TimeRange.minute(range.to())} UTC</small>
  <nav class="ranges end" aria-label="Time range">
    @for(var link : links)
      <a href="${link.url()}" aria-current="${link.current()}">${link.text()}</a>
    @endfor
  </nav>
</div>
