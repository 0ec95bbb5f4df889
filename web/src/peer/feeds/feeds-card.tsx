import type { FeedView } from '../../../../src/api/peer/feeds/feed-schemas.ts';
import { send } from '../../api/api-client.ts';
import { Badge, type Look } from '../../components/badge.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Name } from '../../components/text.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import { usePolled } from '../live/use-polled.ts';

const FEEDS = '/api/v1/feeds';
const LOOKS: Record<FeedView['state'], Look> = {
  following: { label: 'Following', icon: 'refresh', tone: 'ok' },
  failing: { label: 'Cannot be read', icon: 'warning', tone: 'warning' },
  paused: { label: 'Paused', icon: 'pause', tone: 'neutral' },
};

/** Lists the feeds whose torrents this peer downloads and seeds. */
export function FeedsCard() {
  const { data, reload } = usePolled<{ feeds: FeedView[] }>(FEEDS);
  if (!data?.feeds.length) return null;
  return (
    <Card
      title="Feeds"
      note="This peer downloads and seeds what they list. Downloads stay if you stop following."
      flush
    >
      <ul class="shares">
        {data.feeds.map((feed) => (
          <Feed key={feed.id} feed={feed} onChange={reload} />
        ))}
      </ul>
    </Card>
  );
}

function Feed({ feed, onChange }: { feed: FeedView; onChange: () => void }) {
  const { id, source, folder, state, problem, counts, removesRetired } = feed;
  const change = (method: 'POST' | 'DELETE', path = '') =>
    send(method, `${FEEDS}/${id}${path}`).then(onChange, toastError);
  const look = LOOKS[state];
  const action = state === 'paused' ? 'Resume' : 'Pause';
  const amounts = Object.entries(counts).filter(([name, count]) => count > 0 || name === 'added');
  return (
    <li class="share">
      <div class="share-text share-text-wide">
        <Name value={source} />
        <span class="cell-sub">
          {amounts.map(([name, count]) => `${formatCount(count)} ${name}`).join(', ')}; saved in <bdi>{folder}</bdi>
          {removesRetired && '; retired releases are removed'}
        </span>
        {problem !== null && <span class="share-error">{problem}</span>}
        <Failures feed={feed} />
        <Kept feed={feed} />
      </div>
      <Badge tone={look.tone} icon={look.icon}>
        {look.label}
      </Badge>
      <Button
        size="small"
        aria-label={`${action} ${source}`}
        onClick={() => change('POST', `/${action.toLowerCase()}`)}
      >
        {action}
      </Button>
      <Button size="small" aria-label={`Stop following ${source}`} onClick={() => change('DELETE')}>
        Stop following
      </Button>
    </li>
  );
}

function Failures({ feed: { failures, counts } }: { feed: FeedView }) {
  if (failures.length === 0) return null;
  return (
    <details>
      <summary>Torrents with a problem: {formatCount(counts.failed)}</summary>
      <ul class="wrap">
        {failures.map(({ name, problem, nextTry }, index) => (
          <li key={`${index} ${name}`}>
            <Name value={name} /> {problem}
            {nextTry !== null && ' (will be tried again)'}
          </li>
        ))}
        {counts.failed > failures.length && <li>and {formatCount(counts.failed - failures.length)} more</li>}
      </ul>
    </details>
  );
}

function Kept({ feed: { kept } }: { feed: FeedView }) {
  if (kept.length === 0) return null;
  return (
    <details>
      <summary>Files of retired releases that stay, because they were edited or were there before</summary>
      <ul class="wrap">
        {kept.map((path) => (
          <li key={path}>
            <Name value={path} />
          </li>
        ))}
      </ul>
    </details>
  );
}
