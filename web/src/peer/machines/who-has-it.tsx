import type { FollowersView } from '../../../../src/api/peer/following-schemas.ts';
import type { MachinesView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { shownName } from '../../../../src/runtime/text/visible-text.ts';
import { followersText, lacking } from '../following/following-words.ts';
import { usePolled } from '../live/use-polled.ts';
import { deliveryText, RECIPIENT_LOOKS } from './machine-words.ts';
import { ShortCode } from './short-code.tsx';

/** With more machines that lack a content, a line gives only their number. */
const MAX_NAMED = 5;

/** Continues a line about a content of this user: how many machines have it. */
export function HowManyHaveIt({ content: { sha1, following } }: { content: PeerContentView }) {
  const isWatched = following?.role === 'watch';
  const offer = usePolled<MachinesView>(`/api/v1/contents/${sha1}/machines`).data;
  const followers = usePolled<FollowersView>(isWatched ? `/api/v1/contents/${sha1}/followers` : undefined).data
    ?.followers;
  if (!offer) return null;
  if (!isWatched) return offer.to.length > 0 ? <> · {deliveryText(offer.machines)}</> : null;
  const text = followers && followersText(followers, lacking(offer.machines, followers), following.version, 'it');
  return text ? <> · {text}</> : null;
}

/** Continues a line about a sent content: how many machines have it, and which are missing. */
export function WhoHasIt({ sha1, target }: { sha1: string; target: string }) {
  const { data } = usePolled<MachinesView>(`/api/v1/contents/${sha1}/machines`);
  if (!data) return null;
  const { to, machines } = data;
  if (to.length === 0) return <> · no longer offered</>;
  const [first] = machines;
  const whom = (
    <>
      {' '}
      · to <bdi>{machines.length === 1 && first.host === target ? shownName(first.name) : to.join(', ')}</bdi> ·{' '}
    </>
  );
  if (machines.length === 1 && first.state === 'asked' && first.code !== undefined) {
    return (
      <>
        {whom}not accepted yet; it must show <ShortCode code={first.code} />
      </>
    );
  }
  const missing = machines.filter(({ state }) => state !== 'done');
  const named = missing.map(({ name, state }) => `${shownName(name)} (${RECIPIENT_LOOKS[state].label.toLowerCase()})`);
  return (
    <>
      {whom}
      <strong>{deliveryText(machines)}</strong>
      {named.length > 0 && named.length <= MAX_NAMED && (
        <>
          {' '}
          · missing: <bdi>{named.join(', ')}</bdi>
        </>
      )}
    </>
  );
}
