@import gg.jte.Content
@param Frame frame
@param Content content
@param boolean needsSession = false
<!DOCTYPE html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <%-- The content security policy allows neither htmx's inline style nor eval. --%>
  <meta name="htmx-config" content='{"includeIndicatorStyles":false,"allowEval":false,"allowScriptTags":false,"historyEnabled":false,"attributesToSettle":[],"timeout":15000}'>
  <title>${frame.title()} · Quorate</title>
  <link rel="icon" href="/assets/icon.svg">
  <link rel="stylesheet" href="/assets/dashboard.css">
  <script src="/assets/session.js" defer></script>
  <script src="/assets/htmx.js" defer></script>
  <script src="/assets/dashboard.js" defer></script>
</head>
<body class="${needsSession ? "needs-session" : null}">
<svg class="sprites" aria-hidden="true">
  <defs>
    <pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse"><path d="M0 6l6-6"/></pattern>
    <path id="check" fill="currentColor" fill-rule="evenodd" d="M0-6a6 6 0 100 12A6 6 0 100-6M-3.6.4l1.1-1.1 1.5 1.5 3.4-3.4 1.1 1.1L-1 3z"/>
    <path id="triangle" fill="currentColor" fill-rule="evenodd" d="M0-6l6.5 11.5h-13zM-.8-2v4H.8v-4zM-.8 2.8v1.5H.8V2.8z"/>
    <path id="cross" stroke="currentColor" stroke-width="2.6" d="M-4.5-4.5l9 9m0-9l-9 9"/>
    <circle id="ring" r="4.5" fill="none" stroke="currentColor" stroke-width="1.5"/>
    <g id="half"><use href="#ring"/><path fill="currentColor" d="M0-4.5a4.5 4.5 0 000 9z"/></g>
    <circle id="dot" r="5.2" fill="currentColor"/>
    <path id="diamond" fill="currentColor" d="M0-6.5L6.5 0 0 6.5-6.5 0z"/>
    <path id="play" fill="currentColor" d="M-3-6L6 0-3 6z"/>
    <path id="area" fill="currentColor" d="M-6-5H6V5H-6z"/>
    <path id="soft" fill="currentColor" opacity=".35" d="M-6-5H6V5H-6z"/>
    <path id="unknown" fill="url(#hatch)" stroke="currentColor" stroke-width=".5" d="M-6-5H6V5H-6z"/>
    <path id="day-ok" fill="currentColor" d="M-2-1h4v8h-4z"/>
    <path id="day-mixed" fill="none" stroke="currentColor" stroke-width="1.2" d="M-1.5-6.5h3v13h-3z"/>
    <path id="day-failed" fill="currentColor" d="M-2-7h4V7h-4z"/>
    <path id="day-empty" fill="currentColor" opacity=".5" d="M-2 5h4v2h-4z"/>
  </defs>
</svg>
<p id="offline" class="notice bad" role="alert" hidden></p>
<div id="page" hx-get="${frame.url()}" hx-trigger="every 5s" hx-sync="this:drop" hx-select="#page" hx-swap="outerHTML" hx-disinherit="*">
  <header>
    <div>
      <a class="brand" href="/">Quorate</a>
      <nav>
        @for(var tab : frame.tabs())
          <a href="${tab.url()}" aria-current="${tab.current()}">${tab.text()}</a>
        @endfor
      </nav>
      <small class="end">
        @if(frame.age().isPresent())
          Probed <span data-age="${frame.age().get().toMillis()}">${dev.quorate.Text.age(frame.age().get())}</span> ago ·
        @endif
        ${TimeRange.second(frame.now())} UTC
      </small>
    </div>
  </header>
  <main>
    ${content}
  </main>
</div>
</body>
</html>
