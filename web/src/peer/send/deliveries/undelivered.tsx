import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../../components/banner.tsx';
import { isPending, namesOf } from './delivery-words.ts';

const MAX_NAMED = 5;

/** Warns in a dialog about the contents that machines still wait for. */
export function Undelivered({ title, contents }: { title: string; contents: readonly PeerContentView[] }) {
  const pending = contents.filter(({ delivery }) => isPending(delivery));
  if (pending.length === 0) return null;
  return (
    <Banner tone="warning" title={title}>
      {pending.slice(0, MAX_NAMED).map(({ sha1, name, delivery }) => (
        <p key={sha1} class="wrap">
          <bdi>{name}</bdi> has not reached <bdi>{namesOf(delivery!.missing) || 'any machine'}</bdi>.
        </p>
      ))}
      {pending.length > MAX_NAMED && <p>And {pending.length - MAX_NAMED} more.</p>}
    </Banner>
  );
}
