// Where the user was on a page. The browser keeps it with each entry of its history, so Back and Reload return there.

export interface Place {
  /** The path of the entry before this one. */
  readonly from?: string | undefined;
  readonly scrollY?: number;
  /** The cursors of the visited pages, by list. */
  readonly cursors?: Readonly<Record<string, readonly string[]>>;
}

/** How long a page may take to load its rows before it stays where it is. */
const SCROLL_PATIENCE_MS = 3_000;

export function currentPlace(): Place {
  return history.state ?? {};
}

export function keepPlace(change: Place): void {
  history.replaceState({ ...currentPlace(), ...change }, '');
}

/** The browser scrolls back before the rows are loaded, when the page is still too short. So scroll again as it grows. */
export function scrollToPlace(): void {
  const { scrollY: wanted } = currentPlace();
  if (wanted === undefined) return;
  const { href } = location;
  const observer = new ResizeObserver(() => {
    if (location.href === href) scrollTo(0, wanted);
    if (location.href !== href || scrollY >= wanted - 1) observer.disconnect();
  });
  observer.observe(document.body);
  setTimeout(() => observer.disconnect(), SCROLL_PATIENCE_MS);
}
