import { ShortCode } from '../machines/short-code.tsx';
import { byReason, type MachineNote } from './delivery-words.ts';

/** Further lines are folded away. Each machine that is asked has its own code, and so its own line. */
const MAX_LINES = 5;
/** Only the peer's own words match, because it passes those of strangers through `withoutCodes`. */
const CODE = /(?<=the code is )(\d{4} \d{4})$/;

/** Names machines, with one line for each reason. */
export function MachineNotes({ notes }: { notes: readonly MachineNote[] }) {
  const lines = byReason(notes).map((line) => <Line key={line.reason} {...line} />);
  if (lines.length === 0) return null;
  return (
    <div class="machine-notes">
      {lines.slice(0, MAX_LINES)}
      {lines.length > MAX_LINES && (
        <details>
          <summary>More machines</summary>
          {lines.slice(MAX_LINES)}
        </details>
      )}
    </div>
  );
}

function Line({ names, reason }: { names: string; reason: string }) {
  const [text, code] = reason.split(CODE);
  return (
    <p>
      <bdi class="machine-notes-names">{names}</bdi>: <bdi>{text}</bdi>
      {code && <ShortCode code={code} />}
    </p>
  );
}
