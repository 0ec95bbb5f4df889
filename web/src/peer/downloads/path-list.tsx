import { useState } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { formatCount } from '../../formatting/numbers.ts';

/** Paths that are shown at first, and that each press of the button adds. */
const STEP = 200;

/** A list of files that may be too long to draw immediately. */
export function PathList({ paths }: { readonly paths: readonly string[] }) {
  const [shown, setShown] = useState(STEP);
  return (
    <ul class="path-list">
      {paths.slice(0, shown).map((path) => (
        <li key={path}>
          <bdi class="wrap">{path}</bdi>
        </li>
      ))}
      {paths.length > shown && (
        <li>
          <Button size="small" onClick={() => setShown(shown + STEP)}>
            Show more of the other {formatCount(paths.length - shown)}
          </Button>
        </li>
      )}
    </ul>
  );
}
