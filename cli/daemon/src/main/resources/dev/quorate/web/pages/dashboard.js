// htmx refreshes the page. This script makes sure that old data never looks current, and copies commands.
const OFFLINE_AFTER_MS = 20_000;
let refreshedAt = Date.now();
let problem = '';
let refocus = () => {};
let unfolded = [];
const controls = text => [...document.querySelectorAll('#page a, #page button')].filter(each => each.textContent === text);
const age = ms => ms < 120_000 ? `${Math.floor(ms / 1000)}s` : `${Math.floor(ms / 60_000)}m`;

function showAge() {
  const elapsed = Date.now() - refreshedAt;
  const refreshes = document.getElementById('page').hasAttribute('hx-get');
  const offline = refreshes && (problem !== '' || elapsed > OFFLINE_AFTER_MS);
  const cause = problem || (getSelection().isCollapsed ? '' : 'Refreshing pauses while text is selected.');
  const notice = document.getElementById('offline');
  notice.hidden = !offline;
  notice.textContent = `This page is out of date: the last refresh was ${age(elapsed)} ago. ${cause}`;
  document.body.classList.toggle('offline', offline);
  document.querySelectorAll('[data-age]').forEach(each => each.textContent = age(Number(each.dataset.age) + elapsed));
}
setInterval(showAge, 1000);

document.addEventListener('htmx:beforeSwap', ({detail}) => {
  if (detail.target.id !== 'page' || !detail.shouldSwap) return;
  problem = '';
  // A swap would clear the text that the operator is selecting.
  detail.shouldSwap = getSelection().isCollapsed;
  if (detail.shouldSwap) refreshedAt = Date.now();
  unfolded = [...document.querySelectorAll('details[open]')].map(each => each.id);
  const focused = document.activeElement;
  const text = focused.textContent;
  const index = controls(text).indexOf(focused);
  // A swap keeps the time field, but some browsers take the focus from it.
  refocus = () => (focused.isConnected ? focused : controls(text)[index])?.focus({preventScroll: true});
});
document.addEventListener('htmx:afterSwap', ({target}) => {
  if (target.id === 'page') {
    unfolded.forEach(id => document.getElementById(id)?.setAttribute('open', ''));
    refocus();
  }
  showAge();
});
for (const failure of ['htmx:responseError', 'htmx:sendError', 'htmx:timeout']) {
  document.addEventListener(failure, ({detail: {xhr, target}}) => {
    const cause = xhr.status === 401 ? 'The login has expired. Run "quorate ui" for a new link.'
        : xhr.status ? `The daemon answered with HTTP ${xhr.status}. Reload the page for details.`
        : 'The daemon does not respond.';
    if (target.id === 'page') problem = cause; else target.textContent = cause;
    showAge();
  });
}

document.addEventListener('click', async ({target}) => {
  if (!target.matches('.command button')) return;
  await navigator.clipboard.writeText(target.previousElementSibling.textContent);
  target.textContent = 'Copied';
  setTimeout(() => target.textContent = 'Copy', 1500);
});
