import type { HandInsView } from '../../../../src/api/peer/delivery-schemas.ts';
import { shownName } from '../../../../src/runtime/text/visible-text.ts';
import { Card } from '../../components/card.tsx';
import { formatMinute } from '../../formatting/durations.ts';
import { usePolled } from '../live/use-polled.ts';
import { howManyHave } from '../machines/machine-words.ts';
import { MachineNotes } from './machine-notes.tsx';

/** Anybody can claim labels. Only the largest groups are shown. */
const MAX_LABELS = 8;

/** Names the machines of each label that have sent nothing to this one. */
export function HandInsCard() {
  const { data } = usePolled<HandInsView>('/api/v1/hand-ins');
  if (!data || data.labels.length === 0) return null;
  const labels = data.labels.toSorted((a, b) => b.total - a.total).slice(0, MAX_LABELS);
  return (
    <Card title="Handed in" note="All received files count. To start anew, remove them from the list below." flush>
      <ul class="shares">
        {labels.map(({ label, since, done, total, missing }) => (
          <li key={label} class="share">
            <div class="share-text">
              <p class="wrap">
                <bdi>{shownName(label)}</bdi>: <strong>{howManyHave(done, total, 'handed in')}</strong>
                {since !== null && ` since ${formatMinute(since)}`}
              </p>
              <MachineNotes notes={missing} />
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}
