import type { ReadonlySignal } from '@preact/signals';
import type { MachinesView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { CorrectionButton, UploadNote } from '../deliveries/correction.tsx';
import { countText, hasEnded, notesOf, outlookText, remarksOf } from '../deliveries/delivery-words.ts';
import { MachineNotes } from '../deliveries/machine-notes.tsx';
import { isReceived } from '../downloads/content-words.ts';
import { useMachines } from '../live/use-machines.ts';
import { RecipientTile } from './machine-tiles.tsx';
import { EndDeliveryButton, OfferForm } from './offer-form.tsx';

/** Offers a complete content to other machines, and shows which of them have it. A watched one has followers instead. */
export function RecipientsCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { sha1, state, size, bytesDone, isPrivate, sentBy, following, delivery } = view;
  const isSent = sentBy !== undefined;
  const isWatched = following?.role === 'watch';
  const canOffer = state === 'seeding' && bytesDone === size && (!isPrivate || isSent);
  const path = delivery && !isWatched ? `/api/v1/contents/${sha1}/machines` : undefined;
  const { data, reload } = useMachines<MachinesView>(path);
  if (isWatched) return null;
  if (!delivery) {
    if (!canOffer || isReceived(view)) return null;
    const note = isSent ? 'Nobody else gets it.' : 'They are asked to download it. It is public, so others can too.';
    return (
      <Card title={isSent ? 'Send to machines' : 'Share with machines'} note={note}>
        <OfferForm content={view} onChange={reload} />
      </Card>
    );
  }
  const machines = data?.machines.toSorted((a, b) => Number(a.state === 'done') - Number(b.state === 'done')) ?? [];
  const isOver = hasEnded(delivery) && !delivery.awaited;
  // The tiles give the reasons, but a withdrawn delivery has no tiles.
  const notes = machines.length > 0 ? remarksOf(delivery) : notesOf(delivery);
  const note = (
    <span class="wrap">
      To {delivery.to.join(', ')}: {countText(delivery)}
    </span>
  );
  const actions = (
    <>
      <CorrectionButton content={view} />
      {!isOver && <EndDeliveryButton content={view} onChange={reload} />}
    </>
  );
  return (
    <Card title="Machines" note={note} actions={actions}>
      <div class="recipients">
        <p class="soft">{outlookText(delivery)}</p>
        {delivery.total === 0 && !isOver && (
          <p class="soft">
            Run <code>swarmkeeper peer</code> on the machines that should get it.
          </p>
        )}
        <MachineNotes notes={notes} />
        {machines.length > 0 && (
          <ul class="machine-tiles">
            {machines.map((machine) => (
              <RecipientTile key={machine.id} machine={machine} size={size ?? 0} />
            ))}
          </ul>
        )}
        <UploadNote content={view} />
        {canOffer && delivery.state !== 'open' && <OfferForm content={view} onChange={reload} />}
      </div>
    </Card>
  );
}
