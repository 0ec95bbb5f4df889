import { useEffect, useRef, useState } from 'preact/hooks';
import { searchTerm } from '../formatting/search-term.ts';
import { changeQuery, query } from '../routing/router.ts';
import { SearchField } from './field.tsx';

/** The API's limit, characters. */
const MAX_SEARCH = 255;
/** Delay between the last keystroke and the request. */
const TYPING_MS = 250;

/** Returns the search in the page's address. */
export function currentSearch(): string {
  return searchTerm(query.value.get('search') ?? '').slice(0, MAX_SEARCH);
}

/** The search field of a list, by default of contents. It updates the page's address (`?search=`), and the list follows the address. */
export function ContentSearch(texts: { label?: string; placeholder?: string; maxLength?: number }) {
  const current = currentSearch();
  const [typed, setTyped] = useState(current);
  /** The last search that this field knows from the address, or put there. */
  const known = useRef(current);
  useEffect(() => {
    // Follow only changes from elsewhere, such as the back button. The user may have typed more since the last own change.
    if (current !== known.current) setTyped(current);
    known.current = current;
  }, [current]);
  useEffect(() => {
    const term = searchTerm(typed).slice(0, MAX_SEARCH);
    if (term === current) return;
    const timer = setTimeout(() => {
      known.current = term;
      changeQuery({ search: term }, { replace: true });
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed, current]);
  return (
    <SearchField
      label="Search the contents"
      placeholder="Name, info hash or magnet link"
      {...texts}
      value={typed}
      onValue={setTyped}
    />
  );
}
