// The lines above the grid: the chosen delivery with its counts and actions, and the others that need attention.

import type { HandInCountView } from '../../../../../src/api/peer/classroom/hand-in-schemas.ts';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import { Button, IconLink } from '../../../components/button.tsx';
import { Select } from '../../../components/field.tsx';
import { CorrectionButton } from '../../send/deliveries/correction.tsx';
import { countText, isEverywhere, needsAttention } from '../../send/deliveries/delivery-words.ts';
import { EndDeliveryButton } from '../../send/machines/offer-form.tsx';
import { HandInCounts } from '../hand-ins/hand-in-counts.tsx';
import {
  chooseDelivery,
  chosenDelivery,
  type Delivered,
  deliveries,
  deliveryKey,
  NO_DELIVERY,
} from './chosen-delivery.ts';
import { countOfLogins } from './tile-words.ts';

/** The page of each item shows its delivery too. */
const MAX_CHOICES = 50;
const MAX_OTHERS = 3;

export function DeliveryBar({
  machines,
  handIns,
}: {
  machines: readonly RoomMachineView[];
  handIns: readonly HandInCountView[];
}) {
  const chosen = chosenDelivery.value;
  if (deliveries.value.length === 0) return <HandInCounts counts={handIns} />;
  const options = deliveries.value
    .filter((each, index) => index < MAX_CHOICES || each === chosen || needsAttention(each.delivery))
    .map((each) => ({ value: deliveryKey(each), label: `${each.name} to ${targetsText(each)}` }));
  return (
    <div class="room-bar">
      <Select
        label="Delivery"
        value={chosen ? deliveryKey(chosen) : NO_DELIVERY}
        options={[...options, { value: NO_DELIVERY, label: 'No delivery' }]}
        onChange={chooseDelivery}
      />
      {chosen && <IconLink icon="folder" href={`/downloads/${chosen.id}`} label={`Open ${chosen.name}`} />}
      <div class="room-counts">
        {chosen && <strong>{countOfLogins(machines) ?? countText(chosen.delivery)}</strong>}
        <HandInCounts counts={handIns} isExpected={chosen?.delivery.mode === 'keep-edits'} />
      </div>
      {chosen && (
        <div class="card-actions" key={deliveryKey(chosen)}>
          <CorrectionButton content={chosen} />
          <EndDeliveryButton content={chosen} />
        </div>
      )}
    </div>
  );
}

export function OtherDeliveries() {
  const others = deliveries.value.filter((each) => each !== chosenDelivery.value && needsAttention(each.delivery));
  if (others.length === 0) return null;
  return (
    <div class="room-others room-note">
      Also check
      {others.slice(0, MAX_OTHERS).map((each) => (
        <Button key={deliveryKey(each)} size="small" icon="warning" onClick={() => chooseDelivery(deliveryKey(each))}>
          <bdi>{each.name}</bdi>: {isEverywhere(each.delivery) ? 'see the remarks' : countText(each.delivery)}
        </Button>
      ))}
      {others.length > MAX_OTHERS && `and ${others.length - MAX_OTHERS} more`}
    </div>
  );
}

export function targetsText({ delivery }: Delivered): string {
  return (delivery.toNames ?? delivery.to).map((name) => shownName(name)).join(', ');
}
