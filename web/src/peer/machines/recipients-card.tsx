import type { ReadonlySignal } from '@preact/signals';
import type { MachinesView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { isReceived } from '../downloads/content-words.ts';
import { usePolled } from '../live/use-polled.ts';
import { RecipientTile } from './machine-tiles.tsx';
import { deliveryText } from './machine-words.ts';
import { EndOfferButton, OfferForm } from './offer-form.tsx';

/** Offers a complete content to other machines, and shows which of them have it. A watched one has followers instead. */
export function RecipientsCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { sha1, state, size, bytesDone, isPrivate, sentBy, following } = view;
  const isSent = sentBy !== undefined;
  const canOffer = state === 'seeding' && bytesDone === size && (!isPrivate || isSent) && following?.role !== 'watch';
  const { data, reload } = usePolled<MachinesView>(canOffer ? `/api/v1/contents/${sha1}/machines` : undefined);
  if (!data || !canOffer) return null;
  const { to, machines } = data;
  if (to.length === 0) {
    if (isReceived(view)) return null;
    const note = isSent ? 'Nobody else gets it.' : 'They are asked to download it. It is public, so others can too.';
    return (
      <Card title={isSent ? 'Send to machines' : 'Share with machines'} note={note}>
        <OfferForm content={view} onChange={reload} />
      </Card>
    );
  }
  return (
    <Card
      title="Machines"
      note={
        <span class="wrap">
          {isSent ? 'Sent to' : 'Shared with'} {to.join(', ')}: {deliveryText(machines)}
        </span>
      }
      actions={<EndOfferButton content={view} onChange={reload} />}
    >
      {machines.length === 0 ? (
        <p class="soft">
          Run <code>swarmkeeper peer</code> on the machines that should get it.
        </p>
      ) : (
        <ul class="machine-tiles">
          {machines
            .toSorted((a, b) => Number(a.state === 'done') - Number(b.state === 'done'))
            .map((machine) => (
              <RecipientTile key={machine.id} machine={machine} size={size} />
            ))}
        </ul>
      )}
    </Card>
  );
}
