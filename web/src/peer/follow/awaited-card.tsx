import type { AwaitedNameView } from '../../../../src/api/peer/follow/following-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Name } from '../../components/text.tsx';
import { usePolled } from '../live/use-polled.ts';
import { stopAwaiting } from '../peer-actions.ts';

/** Lists the names that the peer will follow once somebody shares them. */
export function AwaitedCard() {
  const { data, reload } = usePolled<{ names: AwaitedNameView[] }>('/api/v1/awaited-names');
  if (!data?.names.length) return null;
  return (
    <Card title="Not shared yet" note="This peer follows these names as soon as somebody shares them." flush>
      <ul class="shares">
        {data.names.map(({ id, name, folder, problem }) => (
          <li key={id} class="share">
            <div class="share-text">
              <Name value={name} />
              <span class="cell-sub">
                to be saved in <bdi>{folder}</bdi>
              </span>
              {problem !== null && <span class="share-error">{problem}</span>}
            </div>
            <Button size="small" aria-label={`Stop waiting for ${name}`} onClick={() => stopAwaiting(id).then(reload)}>
              Stop waiting
            </Button>
          </li>
        ))}
      </ul>
    </Card>
  );
}
