// A browser sends its cookies to every port of a host, but localStorage belongs to one port. So the session is kept
// there, and travels in a header. A link cannot set a header: it gets the login error, which this script replaces.
const SESSION_HEADER = 'Quorate-Session';
const SESSION_KEY = 'session';

function logIn(session) {
  try {
    localStorage.setItem(SESSION_KEY, session);
    location.replace('/');
  } catch (error) {
    document.body.textContent = `Cannot log in: ${error.message} Allow site data, and run "quorate ui" for a new link.`;
  }
}

function showText(text) {
  const block = document.createElement('pre');
  block.textContent = text;
  document.querySelector('main').replaceChildren(block);
}

function loadWithSession(session) {
  const request = new XMLHttpRequest();
  // The request is synchronous, because a browser scrolls to an anchor, or back to where it was, only while it loads.
  request.open('GET', location.href, false);
  request.setRequestHeader(SESSION_HEADER, session);
  request.setRequestHeader('Accept', 'text/html');
  try {
    request.send();
  } catch {
    showText('The daemon does not respond. Reload the page to try again.');
    return;
  }
  if (request.status === 401) return;
  if (!request.getResponseHeader('Content-Type').startsWith('text/html')) {
    document.title = location.pathname;
    showText(request.responseText);
    return;
  }
  const loaded = new DOMParser().parseFromString(request.responseText, 'text/html');
  const page = loaded.getElementById('page');
  document.title = loaded.title;
  if (page) {
    document.getElementById('page').replaceWith(page);
  } else {
    document.querySelector('main').replaceChildren(...loaded.body.childNodes);
  }
}

function start() {
  const issued = document.querySelector('meta[name=session]');
  if (issued) {
    logIn(issued.content);
    return;
  }
  const session = localStorage.getItem(SESSION_KEY);
  if (session && document.body.classList.contains('needs-session') && location.pathname !== '/login') {
    loadWithSession(session);
  }
}

// Another tab may log in again, so the session is read for each request.
document.addEventListener('htmx:configRequest', ({detail}) => {
  detail.headers[SESSION_HEADER] = localStorage.getItem(SESSION_KEY) ?? '';
});
try {
  start();
} finally {
  document.body.classList.remove('needs-session');
}
