import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../../components/button.tsx';
import { ConfirmDialog } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { useNearbyMachines } from '../../live/use-machines.ts';
import { endDelivery } from '../../peer-actions.ts';
import { groupsOf } from './machine-words.ts';
import { previewOffer } from './offer-preview.ts';

interface OfferProps {
  readonly content: PeerContentView;
}

/** Offers a content that this peer has to all machines, to a label, or to named machines. */
export function OfferForm({ content }: OfferProps) {
  const { data } = useNearbyMachines();
  const [names, setNames] = useState('');
  const named = names.split(/[\s,]+/).filter((name) => name !== '');
  const words = (whom: string) => {
    if (content.following?.role === 'watch') return `Ask ${whom} to follow`;
    return content.sentBy === undefined ? `Share with ${whom}` : `Send to ${whom}`;
  };
  const submit = (event: Event) => {
    event.preventDefault();
    previewOffer(words(named.join(', ')), content, named);
  };
  return (
    <div class="offer-form">
      {groupsOf(data?.machines ?? []).map(({ target }) => (
        <Button key={target} onClick={() => previewOffer(words(target), content, [target])}>
          {words(target)}
        </Button>
      ))}
      <form onSubmit={submit}>
        <TextField
          label="Names of machines or labels"
          hideLabel
          placeholder="Names or labels"
          value={names}
          onValue={setNames}
        />
        <Button type="submit" disabled={named.length === 0}>
          {words('these')}
        </Button>
      </form>
    </div>
  );
}

/** Also for a delivery that is complete: it then needs no more attention. */
export function EndDeliveryButton({ content: { sha1, delivery, isPrivate } }: OfferProps) {
  const [asking, setAsking] = useState(false);
  if (!delivery || delivery.state === 'withdrawn') return null;
  return (
    <>
      <Button size="small" onClick={() => setAsking(true)}>
        End the delivery
      </Button>
      <ConfirmDialog
        open={asking}
        title="End this delivery?"
        confirm="End"
        danger
        onConfirm={() => endDelivery(sha1)}
        onClose={() => setAsking(false)}
      >
        <p>Delivered files stay. Machines that are off will not get it.</p>
        {!isPrivate && <p>It stays public. To stop sharing it, press “Remove” on its page.</p>}
        {delivery.mode === 'keep-edits' && <p>Pupils can still hand in.</p>}
      </ConfirmDialog>
    </>
  );
}
