// Selects the page to show: the browser's address as a signal. Links are ordinary <a> elements. A click on a link to another of
// these pages only changes the address, without loading a document.

import { computed, signal } from '@preact/signals';
import { currentPlace, keepPlace, type Place, scrollToPlace } from './place.ts';

/** Paths that the server handles itself. */
const NOT_PAGES = /^\/(api|assets|metrics|announce|scrape|torrents)(\/|$)/;

const address = signal(readAddress());

/** The path without a trailing slash; `/` for the first page. */
export const path = computed(() => address.value.path);
export const query = computed(() => new URLSearchParams(address.value.query));

/** Goes to another page, e.g. `/contents?search=film`. */
export function navigate(to: string, options: { replace?: boolean } = {}): void {
  if (options.replace) {
    history.replaceState({ from: currentPlace().from } satisfies Place, '', to);
  } else {
    keepPlace({ scrollY });
    history.pushState({ from: path.peek() } satisfies Place, '', to);
  }
  address.value = readAddress();
}

/** Changes query parameters of this page; undefined or '' removes a parameter. */
export function changeQuery(changes: Record<string, string | undefined>, options: { replace?: boolean } = {}): void {
  const next = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined || value === '') next.delete(name);
    else next.set(name, value);
  }
  const text = next.toString();
  navigate(`${location.pathname}${text === '' ? '' : `?${text}`}`, options);
}

/** Handles clicks on links and the browser's back and forward buttons. Call it once, at startup. */
export function startRouting(): void {
  addEventListener('popstate', () => {
    address.value = readAddress();
    scrollToPlace();
  });
  document.addEventListener('click', (event) => {
    if (event.defaultPrevented || event.button !== 0) return;
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    if (link === null || link.target !== '' || link.hasAttribute('download')) return;
    const to = new URL(link.href);
    const samePage = to.pathname === location.pathname && to.search === location.search && to.hash !== '';
    if (to.origin !== location.origin || NOT_PAGES.test(to.pathname) || samePage) return;
    event.preventDefault();
    const moved = to.pathname !== location.pathname;
    navigate(to.pathname + to.search + to.hash);
    if (moved) scrollTo(0, 0);
  });
}

function readAddress(): { path: string; query: string } {
  const path = location.pathname.replace(/\/+$/, '');
  return { path: path === '' ? '/' : path, query: location.search };
}
