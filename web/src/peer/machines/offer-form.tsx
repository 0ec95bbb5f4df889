import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { useNearbyMachines } from '../live/use-machines.ts';
import { endDelivery, offerTo } from '../peer-actions.ts';
import { groupsOf } from './machine-words.ts';

interface OfferProps {
  readonly content: PeerContentView;
}

/** Offers a content that this peer has to all machines, to a label, or to named machines. */
export function OfferForm({ content }: OfferProps) {
  const { data } = useNearbyMachines();
  const [names, setNames] = useState('');
  const named = names.split(/[\s,]+/).filter((name) => name !== '');
  const offer = (to: readonly string[]) => offerTo(content, to);
  const words = (whom: string) => {
    if (content.following?.role === 'watch') return `Ask ${whom} to follow`;
    return content.sentBy === undefined ? `Share with ${whom}` : `Send to ${whom}`;
  };
  const submit = (event: Event) => {
    event.preventDefault();
    void offer(named);
  };
  return (
    <div class="offer-form">
      {groupsOf(data?.machines ?? []).map(({ target }) => (
        <Button key={target} onClick={() => offer([target])}>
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

/** Also for a delivery that is complete: it then needs no more attention, and the next one counts hand-ins anew. */
export function EndDeliveryButton({ content: { sha1, delivery } }: OfferProps) {
  if (!delivery || delivery.state === 'withdrawn') return null;
  return (
    <Button size="small" onClick={() => endDelivery(sha1)}>
      End the delivery
    </Button>
  );
}
