// Decides what the pages send, to whom, and with which options. A correction repeats the commands of its delivery. A
// path that the user chooses again goes to the new targets, but still leaves out what its last share has left out.

import type { PeerContent } from '../../content/peer-content.ts';
import type { SourceChoices } from '../../disk/tree/source.ts';
import { choicesOf } from '../../paths/kept-choices.ts';
import type { MachineTable } from '../../sending/machine-table.ts';
import { isAddress } from '../../sending/targets.ts';
import type { Deliveries } from '../deliveries/deliveries.ts';
import { type DeliveryOrder, type DeliveryRecord, ordersOf } from '../deliveries/delivery-record.ts';
import type { Peer } from '../peer.ts';
import { PeerError, unknownContent } from '../peer-error.ts';

export interface SendPlan {
  readonly path: string;
  readonly isPublic: boolean;
  /** The latest first. */
  readonly orders: readonly DeliveryOrder[];
  /** Undefined if nobody knows what `earlier` has left out. */
  readonly choices: SourceChoices | undefined;
  /** The version that this one replaces. */
  readonly earlier?: PeerContent | undefined;
}

export function planToSend({ paths }: Peer, path: string, to: readonly string[]): SendPlan {
  const entry = paths.entries.atPath(path);
  const kept = entry.saved?.choices;
  // The entry may also have a received content, which is no version of this sender.
  const earlier = entry.contents.findLast(({ sent, download }) => sent && download?.isShared !== false);
  const source = entry.source?.saved;
  const published = source?.role === 'watch' ? source : kept?.shared;
  const choices = earlier ? choicesOf(kept, earlier) : (kept?.sent ?? published ?? {});
  return { path: entry.path, isPublic: false, orders: [{ to, mode: 'keep-edits' }], choices, earlier };
}

/** @param id a sha1, or the ID of an entry @throws {PeerError} NOT_FOUND, NOT_CORRECTABLE */
export async function planToCorrect({ paths }: Peer, deliveries: Deliveries, id: string): Promise<SendPlan> {
  const named = paths.entries.get(id);
  const entry = named ?? paths.entries.withSha1(id);
  if (!entry) throw unknownContent(id);
  const earlier = entry.contents.findLast(({ sha1 }) => (named || sha1 === id) && deliveries.recordOf(sha1));
  const record = earlier && deliveries.recordOf(earlier.sha1);
  const path = earlier?.sharedPath;
  if (!earlier || !record || path === undefined) throw notCorrectable('you have not sent it from your own files');
  if (record.end === 'withdrawn') throw notCorrectable('its delivery was ended; send it anew');
  if (record.confirms) throw notCorrectable('you confirmed each code, which the pages cannot do; repeat the command');
  if (record.circle !== deliveries.circle) {
    throw notCorrectable('your peer had another key or group when you sent it; set that again, or send it anew');
  }
  const isPublic = !earlier.sent;
  if (isPublic && paths.isWatched(path)) throw notCorrectable('each change of it is published already');
  const orders = ordersOf(record).map(({ to, mode }) => ({ to, mode }));
  if (isPublic && orders.every(({ mode }) => mode === 'plain')) {
    throw notCorrectable('it was shared without --update or --keep-edits; share it again with one of them');
  }
  if (record.to.some(isAddress)) requireSameMachines(record, await deliveries.searchedTable());
  return { path, isPublic, orders, choices: choicesOf(entry.saved?.choices, earlier), earlier };
}

/** A click on a tile sends to an address, which may belong to another machine on the next day. */
function requireSameMachines({ to, machines }: DeliveryRecord, table: MachineTable): void {
  for (const address of to.filter(isAddress)) {
    const wasAnswered = machines.some(({ targets }) => targets.includes(address));
    const holders = table.present.filter((each) => table.includes(each, address));
    const hasStranger = holders.some((holder) => !machines.some(({ machine }) => machine === holder.machine));
    if (wasAnswered && hasStranger) {
      throw notCorrectable(`it went to ${address}, and another machine has that address now; send it anew`);
    }
  }
}

function notCorrectable(why: string): PeerError {
  return new PeerError('NOT_CORRECTABLE', `this cannot be corrected here, because ${why}`);
}
