// What `list`, `stop` and `remove` say about deliveries.

import { localMinute } from '../../../runtime/text/local-time.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, DeliverySummary } from '../../../sharing/base/peer-control.ts';
import { isRemembered } from '../../../sharing/send/deliveries/is-remembered.ts';
import { shownPath } from '../../terminal/output.ts';

export const FORGET_HINT = 'If a machine will not return, run `swarmkeeper machines --forget NAME`.';

const STATE_WORDS: Readonly<Record<DeliverySummary['state'], string>> = {
  open: 'sending',
  held: 'held',
  complete: 'sent',
  incomplete: 'incomplete',
  declined: 'declined',
  expired: 'expired',
  withdrawn: 'withdrawn',
};

export function isEverywhere({ done, total }: DeliverySummary): boolean {
  return total > 0 && done === total;
}

/** Returns whether the peer would still deliver a content to some machine. */
export function isUndelivered({ delivery }: ContentStatus): boolean {
  return (delivery?.state === 'open' || delivery?.state === 'held') && !isEverywhere(delivery);
}

/** Returns undefined if the state of the content says more. */
export function deliveryState(content: ContentStatus): string | undefined {
  const { delivery, state } = content;
  if (delivery && content.isShared && state === 'downloading') return 'changed';
  if (state !== 'seeding') return undefined;
  if (!delivery) return isUntracked(content) ? 'not sending' : undefined;
  return isEverywhere(delivery) ? STATE_WORDS.complete : STATE_WORDS[delivery.state];
}

/** Returns what stands in place of a percentage, which would be about this machine. */
export function deliveryCount(content: ContentStatus): string | undefined {
  const { delivery } = content;
  if (!delivery) return isUntracked(content) ? '-' : undefined;
  return `${delivery.done} of ${delivery.total}`;
}

/** Returns nothing if all machines have it as expected. */
export function deliveryLines(content: ContentStatus): string[] {
  const { delivery } = content;
  if (!delivery) return [];
  const remarks = delivery.remarks.map(({ name, text }) => ({ name, reason: text }));
  if (isEverywhere(delivery) && remarks.length === 0) return [];
  const hint = delivery.state === 'open' && delivery.missing.some(isRemembered) ? [`  ${FORGET_HINT}`] : [];
  const heading = `${shownPath(pathOf(content))}: ${countText(delivery)}${outlook(delivery)}`;
  return [heading, ...byReason([...delivery.missing, ...remarks]), ...hint];
}

export function namesOf(machines: readonly { readonly name: string }[]): string {
  return machines.map(({ name }) => shownName(name)).join(', ');
}

/** Returns true for a content of `send`. Without a stored delivery, nobody knows to whom it was sent. */
function isUntracked({ isShared, sentBy }: ContentStatus): boolean {
  return isShared === true && sentBy !== undefined;
}

function countText({ done, total, mode }: DeliverySummary): string {
  if (total === 0) return 'no machine has answered';
  const [one, many] = mode === 'follow' ? ['follows', 'follow'] : ['has', 'have'];
  return `${done} of ${total} ${total === 1 ? 'machine' : 'machines'} ${done === 1 || total === 1 ? one : many} it`;
}

function outlook(delivery: DeliverySummary): string {
  const { state, until } = delivery;
  if (isEverywhere(delivery) || delivery.awaited) return '';
  if (state === 'open') return until === null ? '' : `; the delivery lasts until ${localMinute(until)}`;
  if (state === 'incomplete') return '; send it again once that is solved';
  return state === 'held' ? '; nothing is offered now' : '; the delivery has ended, so send again to reach the others';
}

export function byReason(machines: readonly { readonly name: string; readonly reason: string }[]): string[] {
  return [...Map.groupBy(machines, ({ reason }) => reason)].map(([reason, alike]) => `  ${namesOf(alike)}: ${reason}`);
}
