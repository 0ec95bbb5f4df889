import type { FollowersView } from '../../../../src/api/peer/following-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { byReason, countText, notesOf, outlookText } from '../deliveries/delivery-words.ts';
import { followersText } from '../following/following-words.ts';
import { useMachines } from '../live/use-machines.ts';

/** Continues a line about a content: how many machines have it, and which do not. */
export function WhoHasIt({ content: { sha1, following, delivery } }: { content: PeerContentView }) {
  if (following?.role === 'watch') return <WhoFollows sha1={sha1} version={following.version} />;
  if (!delivery) return null;
  const notes = byReason(notesOf(delivery)).map(({ names, reason }) => `${names}: ${reason}`);
  const text = [countText(delivery), ...notes].join(' · ');
  return (
    <>
      {' · '}
      <bdi title={`${text}. ${outlookText(delivery)}`}>{text}</bdi>
    </>
  );
}

function WhoFollows({ sha1, version }: { sha1: string; version: number | null }) {
  const { data } = useMachines<FollowersView>(`/api/v1/contents/${sha1}/followers`);
  const text = data && followersText(data.followers, data.absent ?? [], version, 'it');
  return text ? <> · {text}</> : null;
}
