import type { FollowersView } from '../../../../../src/api/peer/follow/following-schemas.ts';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { followersText } from '../../follow/following-words.ts';
import { useMachines } from '../../live/use-machines.ts';
import { countText } from '../deliveries/delivery-words.ts';

/** Continues a line about a content: how many machines have it. */
export function WhoHasIt({ content: { sha1, following, delivery } }: { content: PeerContentView }) {
  if (following?.role === 'watch') return <WhoFollows sha1={sha1} version={following.version} />;
  return delivery ? <> · {countText(delivery)}</> : null;
}

function WhoFollows({ sha1, version }: { sha1: string; version: number | null }) {
  const { data } = useMachines<FollowersView>(`/api/v1/contents/${sha1}/followers`);
  const text = data && followersText(data.followers, data.absent ?? [], version, 'it');
  return text ? <> · {text}</> : null;
}
