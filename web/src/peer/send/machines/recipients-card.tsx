// The machines that an item is delivered to, on its page. A watched item has followers instead.

import type { ReadonlySignal } from '@preact/signals';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../../components/card.tsx';
import { HandInCounts } from '../../classroom/hand-ins/hand-in-counts.tsx';
import type { Delivered } from '../../classroom/room/chosen-delivery.ts';
import { targetsText } from '../../classroom/room/delivery-bar.tsx';
import { MachineGrid } from '../../classroom/room/machine-grid.tsx';
import { countOfLogins, wasOfferedToOtherLogin } from '../../classroom/room/tile-words.ts';
import { useRoom } from '../../classroom/room/use-room.ts';
import { isReceived } from '../../downloads/content-words.ts';
import { CorrectionButton, UploadNote } from '../deliveries/correction.tsx';
import { countText, hasEnded, outlookText } from '../deliveries/delivery-words.ts';
import { EndDeliveryButton, OfferForm } from './offer-form.tsx';

export function RecipientsCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { state, size, bytesDone, isPrivate, sentBy, following, delivery } = view;
  const isSent = sentBy !== undefined;
  const canOffer = state === 'seeding' && bytesDone === size && (!isPrivate || isSent);
  if (following?.role === 'watch') return null;
  if (delivery) return <Recipients content={{ ...view, delivery }} canOffer={canOffer} />;
  if (!canOffer || isReceived(view)) return null;
  const note = isSent ? 'Nobody else gets it.' : 'They are asked to download it. It is public, so others can too.';
  return (
    <Card title={isSent ? 'Send to machines' : 'Share with machines'} note={note}>
      <OfferForm content={view} />
    </Card>
  );
}

function Recipients({ content, canOffer }: { content: Delivered; canOffer: boolean }) {
  const { sha1, delivery } = content;
  const { machines, handIns, error } = useRoom(sha1, isRecipient);
  const note = (
    <span class="wrap">
      To {targetsText(content)}: {countOfLogins(machines) ?? countText(delivery)}
    </span>
  );
  const actions = (
    <>
      <CorrectionButton content={content} />
      <EndDeliveryButton content={content} />
    </>
  );
  return (
    <Card title="Machines" note={note} actions={actions}>
      <div class="room">
        <HandInCounts counts={handIns} isExpected={delivery.mode === 'keep-edits'} />
        {error && <p class="share-error">{error.message}</p>}
        <MachineGrid machines={machines} content={content} />
        {delivery.total === 0 && !hasEnded(delivery) && (
          <p class="soft">
            Run <code>swarmkeeper peer</code> on the machines that should get it.
          </p>
        )}
        <p class="room-note">{outlookText(delivery)}</p>
        <UploadNote content={content} />
        {canOffer && delivery.state !== 'open' && <OfferForm content={content} />}
      </div>
    </Card>
  );
}

function isRecipient(machine: RoomMachineView): boolean {
  return machine.recipient !== undefined || wasOfferedToOtherLogin(machine);
}
