import type { HandInCountView } from '../../../../../src/api/peer/classroom/hand-in-schemas.ts';
import { formatMinute } from '../../../formatting/durations.ts';
import { howManyHave } from '../../send/machines/machine-words.ts';

/** @param isExpected shows a count even before the first machine hands something in */
export function HandInCounts({ counts, isExpected }: { counts: readonly HandInCountView[]; isExpected?: boolean }) {
  return (
    <>
      {counts
        .filter(({ done }) => isExpected || done > 0)
        .map((count) => (
          <p key={count.label} class="room-note">
            {count.label !== undefined && <bdi>{`${count.label}, ${count.handOut.name}`}: </bdi>}
            <strong>{handedInText(count)}</strong>
            {` since ${formatMinute(count.since)} · `}
            <a href={`/answers/${count.handOut.id}`}>See the answers</a>
          </p>
        ))}
    </>
  );
}

/** For example "3 of 4 have handed in (1 unchanged)". */
export function handedInText({ done, total, unchanged }: HandInCountView): string {
  return `${howManyHave(done, total, 'handed in')}${unchanged ? ` (${unchanged.length} unchanged)` : ''}`;
}
