// "Hand in" sends a received item back to the login that it came from.

import { shownName } from '../../runtime/text/visible-text.ts';
import { mayExist } from '../base/may-exist.ts';
import { PeerError, unknownContent } from '../base/peer-error.ts';
import { isAt } from '../machines/machine-ids.ts';
import type { KnownMachine } from '../machines/machine-table.ts';
import { pinnedTarget } from '../machines/targets.ts';
import type { Deliveries } from '../send/deliveries/deliveries.ts';
import type { SendingPeer } from '../send/sending-peer.ts';

/**
 * Returns the path of an item and the targets of its sender.
 * @param id of its entry, or a sha1
 * @throws {PeerError} NOT_FOUND, NOT_RECEIVED, NOT_COMPLETE, NO_SENDER
 */
export async function planToHandIn(
  { paths }: SendingPeer,
  deliveries: Deliveries,
  id: string,
): Promise<{ path: string; to: string[] }> {
  const entry = paths.entries.get(id) ?? paths.entries.withSha1(id);
  if (!entry) throw unknownContent(id);
  const content = entry.contents.findLast(({ sent, sharedPath }) => sent && sharedPath === undefined);
  const { path } = entry;
  if (!content) throw new PeerError('NOT_RECEIVED', 'only an item that was sent to you can be handed in');
  if (path === undefined || entry.next !== undefined || ['metadata', 'downloading'].includes(content.state)) {
    throw new PeerError('NOT_COMPLETE', 'it is still arriving; hand it in afterwards');
  }
  if (!(await mayExist(path))) throw new PeerError('NOT_FOUND', `${path} is no longer there; put it back first`);
  const { replyTo, host } = entry.saved?.receipts?.[content.sha1] ?? {};
  if (replyTo !== undefined) return { path, to: [replyTo] };
  const sender = senderAmong(await deliveries.knownMachines(), content.sent!.from, host);
  return { path, to: [pinnedTarget(sender)] };
}

/** Without `replyTo`, a receipt has only the name that the sender claims. As a target, it could mean a label or all machines. */
function senderAmong(machines: readonly KnownMachine[], from: string, host: string | undefined): KnownMachine {
  const namesakes = machines.filter(({ name, refusal }) => name === from && !refusal);
  const isThere = (each: KnownMachine) =>
    host !== undefined && isAt({ ...each, addresses: each.contact?.hello.addresses }, host);
  const [sender, other] = namesakes.some(isThere) ? namesakes.filter(isThere) : namesakes;
  const name = shownName(from);
  if (!sender) throw new PeerError('NO_SENDER', `${name} cannot receive files now; its peer must be running`);
  if (other) throw new PeerError('NO_SENDER', `several peers are called ${name}; send it to the right one from Home`);
  return sender;
}
