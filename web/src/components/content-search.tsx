import { useEffect, useRef, useState } from 'preact/hooks';
import { changeQuery, query } from '../routing/router.ts';
import { SearchField } from './field.tsx';

/** The API's limit, characters. */
const MAX_SEARCH = 255;
/** Delay between the last keystroke and the request. */
const TYPING_MS = 250;

/** The search field of a list, by default of contents. It updates the page's address (`?search=`), and the list follows the address. */
export function ContentSearch(texts: { label?: string; placeholder?: string; maxLength?: number }) {
  const current = query.value.get('search') ?? '';
  const [typed, setTyped] = useState(current);
  /** The last search that this field knows from the address, or put there. */
  const known = useRef(current);
  useEffect(() => {
    // Follow only changes from elsewhere, such as the back button. The user may have typed more since the last own change.
    if (current !== known.current) setTyped(current);
    known.current = current;
  }, [current]);
  useEffect(() => {
    if (typed === current) return;
    const timer = setTimeout(() => {
      known.current = typed;
      changeQuery({ search: typed }, { replace: true });
    }, TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed, current]);
  return (
    <SearchField
      label="Search the contents"
      placeholder="Name or info hash"
      maxLength={MAX_SEARCH}
      {...texts}
      value={typed}
      onValue={setTyped}
    />
  );
}
