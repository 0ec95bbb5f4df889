import type { ReadonlySignal } from '@preact/signals';
import type { FollowersView, FollowerView } from '../../../../src/api/peer/following-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { RelativeTime } from '../../components/text.tsx';
import { hasEnded, outlookText, remarksOf } from '../deliveries/delivery-words.ts';
import { MachineNotes } from '../deliveries/machine-notes.tsx';
import { useMachines } from '../live/use-machines.ts';
import { MachineTile, RecipientTile } from '../machines/machine-tiles.tsx';
import { EndDeliveryButton, OfferForm } from '../machines/offer-form.tsx';
import { followerLook, followersText } from './following-words.ts';

/** Shows the publisher which machine has which version, those with a problem first, and asks machines to follow. */
export function FollowersCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, size, following, version, delivery } = content.value;
  const isWatched = following?.role === 'watch';
  const isPublisher = isWatched || version?.isOwn === true;
  const newest = following?.version ?? version?.number ?? null;
  const { data, reload } = useMachines<FollowersView>(isPublisher ? `/api/v1/contents/${sha1}/followers` : undefined);
  if (!isPublisher || !data || (!isWatched && data.followers.length === 0)) return null;
  const { followers, absent: others = [] } = data;
  const isOffered = isWatched && delivery !== undefined && !hasEnded(delivery);
  const isFine = (follower: FollowerView) => followerLook(follower, newest).tone === 'ok';
  const end = isOffered && (
    <>
      <span class="card-note wrap">Offered to {delivery.to.join(', ')}</span>
      <EndDeliveryButton content={content.value} onChange={reload} />
    </>
  );
  return (
    <Card
      title="Followers"
      note={followersText(followers, others, newest) ?? 'No machine follows it yet'}
      actions={end}
    >
      <div class="recipients">
        {followers.length + others.length > 0 && (
          <ul class="machine-tiles">
            {others.map((machine) => (
              <RecipientTile key={machine.id} machine={machine} size={size ?? 0} />
            ))}
            {followers
              .toSorted((a, b) => Number(isFine(a)) - Number(isFine(b)))
              .map((follower) => (
                <Follower key={follower.id} follower={follower} newest={newest} />
              ))}
          </ul>
        )}
        {isOffered && <MachineNotes notes={remarksOf(delivery)} />}
        {isWatched && delivery && <p class="soft">{outlookText(delivery)}</p>}
        {isWatched && !isOffered && <OfferForm content={content.value} onChange={reload} />}
      </div>
    </Card>
  );
}

function Follower({ follower, newest }: { follower: FollowerView; newest: number | null }) {
  const { name, host, version, state, problem, lastSeen } = follower;
  const look = followerLook(follower, newest);
  const has = version === null ? 'No whole version' : `Version ${version}`;
  const isTold = problem === null || problem === 'REPLACED' || look.label === 'Edited';
  return (
    <MachineTile name={name} host={host} look={look}>
      {state === 'away' ? (
        <p>
          {has}, seen <RelativeTime at={lastSeen} />
        </p>
      ) : (
        (version !== newest || !isTold) && (
          <p>
            {has}
            {!isTold && `, ${problem.toLowerCase().replaceAll('_', ' ')}`}
          </p>
        )
      )}
    </MachineTile>
  );
}
