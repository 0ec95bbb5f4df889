// Shows the publisher which machine has which version, and asks machines to follow.

import type { ReadonlySignal } from '@preact/signals';
import type { RoomMachineView } from '../../../../src/api/peer/classroom/room-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { MachineGrid } from '../classroom/room/machine-grid.tsx';
import { useRoom } from '../classroom/room/use-room.ts';
import { hasEnded, outlookText } from '../send/deliveries/delivery-words.ts';
import { EndDeliveryButton, OfferForm } from '../send/machines/offer-form.tsx';
import { followersText } from './following-words.ts';

export function FollowersCard({ content: { value } }: { content: ReadonlySignal<PeerContentView> }) {
  const isPublisher = value.following?.role === 'watch' || (value.version?.isOwn === true && !value.isPrivate);
  return isPublisher ? <Followers content={value} /> : null;
}

function Followers({ content }: { content: PeerContentView }) {
  const { sha1, following, version, delivery } = content;
  const isWatched = following?.role === 'watch';
  const newest = following?.version ?? version?.number ?? null;
  const { machines, isLoaded, error } = useRoom(sha1, isWatched ? followsOrIsAsked : follows);
  if (!isWatched && machines.length === 0) return null;
  const followers = machines.flatMap(({ follower }) => follower ?? []);
  const others = machines.flatMap(({ follower, recipient }) => (follower ? [] : recipient!));
  const count = followersText(followers, others, newest) ?? 'No machine follows it yet';
  const isOffered = isWatched && delivery !== undefined && !hasEnded(delivery);
  const end = isOffered && (
    <>
      <span class="card-note wrap">Offered to {delivery.to.join(', ')}</span>
      <EndDeliveryButton content={content} />
    </>
  );
  return (
    <Card title="Followers" note={isLoaded ? count : undefined} actions={end}>
      <div class="room">
        {error && <p class="share-error">{error.message}</p>}
        <MachineGrid machines={machines} content={content} newest={newest} />
        {isWatched && delivery && <p class="room-note">{outlookText(delivery)}</p>}
        {isWatched && !isOffered && <OfferForm content={content} />}
      </div>
    </Card>
  );
}

function follows({ follower }: RoomMachineView): boolean {
  return follower !== undefined;
}

function followsOrIsAsked(machine: RoomMachineView): boolean {
  return follows(machine) || machine.recipient !== undefined;
}
