// htmx refreshes the page. This script keeps the operator's place across a refresh, makes sure that old data never
// looks current, and copies commands.
const OFFLINE_AFTER_MS = 20_000;
let refreshedAt = Date.now();
let problem = '';
let restore = () => {};
const age = ms => ms < 120_000 ? `${Math.floor(ms / 1000)}s` : `${Math.floor(ms / 60_000)}m`;

function showAge() {
  const elapsed = Date.now() - refreshedAt;
  const refreshes = document.getElementById('page').hasAttribute('hx-get');
  const offline = refreshes && (problem !== '' || elapsed > OFFLINE_AFTER_MS);
  const cause = problem || (getSelection().isCollapsed ? '' : 'Refreshing pauses, because it would change the selected text.');
  const notice = document.getElementById('offline');
  notice.hidden = !offline;
  notice.textContent = `This page is out of date: the last refresh was ${age(elapsed)} ago. ${cause}`;
  document.body.classList.toggle('offline', offline);
  document.querySelectorAll('[data-age]').forEach(each => each.textContent = age(Number(each.dataset.age) + elapsed));
}
setInterval(showAge, 1000);

const textOf = element => element.textContent;
// Copy buttons differ only in their commands, and read "Copied" for a moment.
const nameOf = element => textOf(element.closest('.command')?.querySelector('code') ?? element);

// Returns a function that finds an element in a refreshed page: the one in the same section that has the same key.
function finder(element, key) {
  const section = element.parentElement.closest('[id]')?.id;
  const wanted = key(element);
  const peers = root => [...root.getElementById(section)?.querySelectorAll(element.localName) ?? []]
      .filter(each => key(each) === wanted);
  const index = peers(document).indexOf(element);
  // htmx moves a preserved element into the new page.
  return element.closest('[hx-preserve]') ? () => element : root => peers(root)[index];
}

function rememberFocus(page) {
  const focused = document.activeElement;
  if (!page.contains(focused)) return () => {};
  const byName = finder(focused, nameOf);
  const byPosition = finder(focused, () => '');
  return () => (byName(document) ?? byPosition(document))?.focus({preventScroll: true});
}

// Converts between a position in the DOM and the number of characters of an element that precede it.
function offsetIn(element, node, offset) {
  const range = new Range();
  range.setStart(element, 0);
  range.setEnd(node, offset);
  return range.toString().length;
}
function positionIn(element, offset) {
  const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    if (offset <= texts.currentNode.length) return [texts.currentNode, offset];
    offset -= texts.currentNode.length;
  }
  return [element, 0];
}

// Returns null if the selected text differs in the response.
function rememberSelection(page, response) {
  const selection = getSelection();
  if (selection.isCollapsed) return () => {};
  const common = selection.getRangeAt(0).commonAncestorContainer;
  const element = common instanceof Element ? common : common.parentElement;
  if (!page.contains(element)) return null;
  const find = finder(element, textOf);
  if (!find(new DOMParser().parseFromString(response, 'text/html'))) return null;
  const anchor = offsetIn(element, selection.anchorNode, selection.anchorOffset);
  const focus = offsetIn(element, selection.focusNode, selection.focusOffset);
  return () => {
    const found = find(document);
    selection.setBaseAndExtent(...positionIn(found, anchor), ...positionIn(found, focus));
  };
}

document.addEventListener('htmx:beforeSwap', ({detail}) => {
  const page = detail.target;
  if (page.id !== 'page' || !detail.shouldSwap) return;
  problem = '';
  const reselect = rememberSelection(page, detail.serverResponse);
  // While a mouse button is down, a swap would swallow the click or end the selecting.
  detail.shouldSwap = reselect !== null && !page.matches(':active');
  if (!detail.shouldSwap) return;
  refreshedAt = Date.now();
  const unfolded = [...page.querySelectorAll('details[open]')].map(each => each.id);
  const refocus = rememberFocus(page);
  restore = () => {
    unfolded.forEach(id => document.getElementById(id)?.setAttribute('open', ''));
    refocus();
    reselect();
  };
});
document.addEventListener('htmx:afterSwap', ({target}) => {
  if (target.id === 'page') restore();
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
