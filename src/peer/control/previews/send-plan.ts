// Decides what the pages send, to whom, and with which options. A correction repeats the commands of its delivery. A
// path that the user chooses again goes to the new targets, but still leaves out what its last share has left out.

import type { PeerContent } from '../../content/peer-content.ts';
import type { SourceChoices } from '../../disk/tree/source.ts';
import { choicesOf } from '../../paths/kept-choices.ts';
import type { Deliveries } from '../deliveries/deliveries.ts';
import { type DeliveryOrder, ordersOf } from '../deliveries/delivery-record.ts';
import { pinnedRecord } from '../deliveries/pinned-record.ts';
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
export function planToCorrect({ paths }: Peer, deliveries: Deliveries, id: string): SendPlan {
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
  const orders = ordersOf(pinnedRecord(record)).map(({ to, mode }) => ({ to, mode }));
  if (isPublic && orders.every(({ mode }) => mode === 'plain')) {
    throw notCorrectable('it was shared without --update or --keep-edits; share it again with one of them');
  }
  return { path, isPublic, orders, choices: choicesOf(entry.saved?.choices, earlier), earlier };
}

function notCorrectable(why: string): PeerError {
  return new PeerError('NOT_CORRECTABLE', `this cannot be corrected here, because ${why}`);
}
