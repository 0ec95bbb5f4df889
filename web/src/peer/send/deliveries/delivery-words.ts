// Describes a delivery in words. Pure, so that it can be tested.

import type { DeliveryView } from '../../../../../src/api/peer/send/delivery-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import type { Look } from '../../../components/badge.tsx';
import { formatMinute } from '../../../formatting/durations.ts';
import { howManyHave } from '../machines/machine-words.ts';

export function isEverywhere({ done, total }: DeliveryView): boolean {
  return total > 0 && done === total;
}

export function hasEnded({ state }: DeliveryView): boolean {
  return state !== 'open' && state !== 'held';
}

/** Returns whether the peer would still deliver it to some machine. */
export function isPending(delivery: DeliveryView | undefined): boolean {
  return delivery !== undefined && !hasEnded(delivery) && !isEverywhere(delivery);
}

/** Returns whether an offer to one more machine joins this delivery, and does not replace it. */
export function canAddMachine(delivery: DeliveryView | undefined): boolean {
  if (!delivery || delivery.state === 'withdrawn' || (delivery.until ?? Infinity) < Date.now()) return false;
  return !hasEnded(delivery) || delivery.awaited !== undefined || delivery.mode === 'keep-edits';
}

/** Returns whether the first page must show it. A user who has withdrawn it knows the result. */
export function needsAttention(delivery: DeliveryView | undefined): boolean {
  if (!delivery || delivery.state === 'withdrawn') return false;
  if (!isEverywhere(delivery)) return true;
  // An offer to follow never ends, so its remarks could not be dismissed.
  return delivery.mode !== 'follow' && delivery.remarks.length > 0;
}

export function deliveryLook(delivery: DeliveryView, isPrivate: boolean): Look {
  if (isEverywhere(delivery)) return { label: isPrivate ? 'Sent' : 'Delivered', icon: 'check', tone: 'ok' };
  if (delivery.state === 'open') return { label: isPrivate ? 'Sending' : 'Delivering', icon: 'clock', tone: 'info' };
  if (delivery.state === 'incomplete') return { label: 'Incomplete', icon: 'warning', tone: 'warning' };
  if (delivery.state === 'held') return { label: 'On hold', icon: 'pause', tone: 'warning' };
  if (delivery.state === 'declined') {
    return { label: delivery.done === 0 ? 'Declined' : 'Partly declined', icon: 'cross', tone: 'warning' };
  }
  return { label: delivery.done === 0 ? 'Not delivered' : 'Partly delivered', icon: 'warning', tone: 'warning' };
}

/** For example "28 of 30 have it". */
export function countText({ done, total, mode }: DeliveryView): string {
  if (total === 0) return 'no machine has answered';
  if (mode === 'follow') return `${done} of ${total} ${done === 1 ? 'follows' : 'follow'} it`;
  return howManyHave(done, total);
}

/** Says whether more machines can still get it, and where a new class finds it. */
export function outlookText(delivery: DeliveryView): string {
  const names = delivery.copyNames?.map((name) => shownName(name)).join(' or ');
  const copies = names ? `Where an earlier class had it, this class works in ${names}. ` : '';
  return copies + whoStillGetsIt(delivery);
}

function whoStillGetsIt({ state, until, awaited, needsConfirmation }: DeliveryView): string {
  if (awaited && until !== null) {
    const who = othersOf(awaited.labels).join(', ');
    return `Until ${formatMinute(until)}, it still goes to ${who}.`;
  }
  switch (state) {
    case 'open':
      if (needsConfirmation)
        return 'Without a key, it goes only to machines that are on, once you confirm their codes.';
      if (until === null) return 'The delivery lasts until you end it.';
      return `Machines that are off get it until ${formatMinute(until)}.`;
    case 'held':
      return 'The delivery is on hold. Click a machine that lacks it to see why.';
    case 'incomplete':
      return 'Some copies are incomplete. Click a machine to see what it lacks.';
    case 'expired':
      return needsConfirmation ? 'Without a key, it waits for no machine. Send it again.' : 'The delivery has expired.';
    case 'withdrawn':
      return 'The delivery has ended.';
    default:
      return 'No machine is waiting for it.';
  }
}

export function namesOf(machines: readonly { readonly name: string }[]): string {
  return machines.map(({ name }) => shownName(name)).join(', ');
}

function othersOf(labels: readonly string[]): string[] {
  if (labels.includes('all')) return ['any other machine'];
  return labels.length === 0 ? [] : [`any other machine of ${labels.map(shownName).join(' or ')}`];
}
