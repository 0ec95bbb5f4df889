// The room on the first page: every machine that this one knows, with its part in the chosen delivery.
//
// A pupil has no use for it, so she gets only a button that opens it. For any other user who mostly downloads, a large
// grid folds to the machines that she exchanges files with.

import { computed } from '@preact/signals';
import { useMemo, useState } from 'preact/hooks';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { Button } from '../../../components/button.tsx';
import { Card } from '../../../components/card.tsx';
import { peer } from '../../live/peer-live.ts';
import { outlookText } from '../../send/deliveries/delivery-words.ts';
import { hasSendNews, SendNews } from '../../share/shares-card.tsx';
import { isHandInOf } from '../hand-ins/hand-in-words.ts';
import { onlyReceives, receivedItems } from '../hand-ins/received-items.ts';
import { chosenDelivery, deliveries } from './chosen-delivery.ts';
import { DeliveryBar, OtherDeliveries } from './delivery-bar.tsx';
import { GroupButtons } from './group-buttons.tsx';
import { MachineGrid } from './machine-grid.tsx';
import { useRoom } from './use-room.ts';

/** Three rows on a phone. */
const MAX_FOLDED = 6;

const hasDownloads = computed(() => peer.contents.value.some((each) => !each.peek().isShared));
const hasDeliveries = computed(() => deliveries.value.length > 0);
const deliversToMany = computed(() => deliveries.value.some(({ delivery }) => delivery.total > 1));
/** She has sent something that is no hand-in, so only the room shows how that goes. */
const hasOtherSends = computed(() =>
  deliveries.value.some((sent) => !receivedItems.value.some((item) => isHandInOf(item, sent))),
);
const isAlone = computed(() => peer.status.value!.reach === 'machine');

export function RoomCard() {
  const content = chosenDelivery.value;
  const { machines, handIns, isLoaded, error } = useRoom(content?.sha1);
  const [isUnfolded, setUnfolded] = useState(false);
  const partners = useMemo(() => partnersAmong(machines), [machines]);
  const leadsRoom = deliversToMany.value || handIns.length > 0;
  const canFold = machines.length > MAX_FOLDED && hasDownloads.value && !leadsRoom;
  const isFolded = canFold && !isUnfolded;
  if (machines.length === 0 && isAlone.value && !hasDeliveries.value && !hasSendNews.value) return null;
  const isCollecting = handIns.length > 0;
  if (onlyReceives.value && !isCollecting && !isUnfolded && !hasOtherSends.value) {
    return (
      <div class="room">
        <SendNews />
        <p>
          <Button size="small" icon="peers" aria-expanded={false} onClick={() => setUnfolded(true)}>
            Show the room
          </Button>
        </p>
      </div>
    );
  }
  const actions = (
    <>
      {!isFolded && <GroupButtons machines={machines} />}
      {canFold && (
        <Button size="small" aria-expanded={isUnfolded} onClick={() => setUnfolded(!isUnfolded)}>
          {isUnfolded ? 'Show fewer' : `Show all ${machines.length}`}
        </Button>
      )}
    </>
  );
  return (
    <Card title="Room" note={presenceText(machines)} actions={actions}>
      <div class="room">
        <SendNews />
        <DeliveryBar machines={machines} handIns={handIns} />
        <OtherDeliveries />
        {error && <p class="share-error">{error.message}</p>}
        {!error && machines.length === 0 && <NoMachines isLoaded={isLoaded} />}
        <MachineGrid
          machines={isFolded ? partners : machines}
          content={content}
          newest={content?.delivery.mode === 'follow' ? content.following?.version : undefined}
        />
        {content && <p class="room-note">{outlookText(content.delivery)}</p>}
        {machines.length > 0 && machines.every(({ refusal }) => refusal) && (
          <p class="room-note">
            To send files, both machines need <a href="/settings">the same key</a>.
          </p>
        )}
      </div>
    </Card>
  );
}

function NoMachines({ isLoaded }: { isLoaded: boolean }) {
  if (!isLoaded) return <p class="soft">Looking for machines …</p>;
  return (
    <p class="soft">
      No machines found. Run <code>swarmkeeper peer</code> on another machine to send files to it.
    </p>
  );
}

function partnersAmong(machines: readonly RoomMachineView[]): RoomMachineView[] {
  const senders = machines.filter(({ received }) => received.length > 0).slice(0, MAX_FOLDED - 1);
  return machines.filter((machine) => machine.recipient || machine.follower || senders.includes(machine));
}

function presenceText(machines: readonly RoomMachineView[]): string | undefined {
  const { present = [], absent } = Object.groupBy(machines, ({ presence }) => presence);
  if (absent) return `${present.length} on, ${absent.length} off`;
  return present.length > 0 ? `${present.length} on` : undefined;
}
