// Decides what the pages share or send, to whom, and with which options. A correction repeats the commands of its
// delivery. A path that the user chooses again goes to the new targets, but still leaves out what was excluded before.

import type { PeerContent } from '../../../../peer/content/peer-content.ts';
import { addUp } from '../../../../peer/disk/tree/exclusions.ts';
import type { SourceChoices } from '../../../../peer/disk/tree/source.ts';
import { PeerError, unknownContent } from '../../../base/peer-error.ts';
import type { Entry } from '../../../entries/entry.ts';
import type { Deliveries } from '../../../send/deliveries/deliveries.ts';
import { type DeliveryOrder, ordersOf } from '../../../send/deliveries/delivery-record.ts';
import { withOrders } from '../../../send/deliveries/equal-paths.ts';
import { pinnedRecord } from '../../../send/deliveries/pinned-record.ts';
import type { Peer } from '../../peer.ts';
import type { ChoiceNotes } from '../exclusions/choice-notes.ts';
import { watchedChoicesOf } from '../exclusions/choice-notes.ts';
import { choicesToCorrect, rememberedIn } from '../exclusions/starting-choices.ts';

export interface SendPlan {
  readonly path: string;
  readonly isPublic: boolean;
  /** True if each later change is published too. */
  readonly isWatched: boolean;
  /** The latest first. A plain share has none. */
  readonly orders: readonly DeliveryOrder[];
  readonly choices: SourceChoices;
  /** True if the user has named each file, by uploading it. */
  readonly namesAll?: boolean;
  /** True if machines have `earlier`, and nobody knows what it has left out. */
  readonly areChoicesUnknown?: boolean | undefined;
  /** The version that this one replaces. */
  readonly earlier?: PeerContent | undefined;
}

export interface PlanParts {
  readonly peer: Peer;
  readonly notes: ChoiceNotes;
}

export async function planToSend({ peer, notes }: PlanParts, path: string, to: readonly string[]): Promise<SendPlan> {
  const entry = peer.paths.entries.atPath(path);
  const earlier = ownVersions(entry).findLast(({ sent }) => sent);
  const { choices: former, areChoicesUnknown } = await choicesFor(entry, notes, earlier);
  // These may be other machines.
  const choices = { ...former, named: undefined };
  const orders = [{ to, mode: 'keep-edits' } as const];
  return { path: entry.path, isPublic: false, isWatched: false, orders, choices, areChoicesUnknown, earlier };
}

export async function planToShare({ peer, notes }: PlanParts, path: string, watch: boolean): Promise<SendPlan> {
  const entry = peer.paths.entries.atPath(path);
  const versions = ownVersions(entry);
  const earlier = versions.findLast(({ isPrivate }) => !isPrivate) ?? versions.at(-1);
  const isWatched = watch || peer.paths.isWatched(path);
  return { path: entry.path, isPublic: true, isWatched, orders: [], ...(await choicesFor(entry, notes)), earlier };
}

/** @param id a sha1, or the ID of an entry @throws {PeerError} NOT_FOUND, NOT_CORRECTABLE */
export async function planToCorrect(
  { peer: { paths, contents }, notes }: PlanParts,
  deliveries: Deliveries,
  id: string,
): Promise<SendPlan> {
  const named = paths.entries.get(id);
  const entry = named ?? paths.entries.withSha1(id);
  if (!entry) throw unknownContent(id);
  const ownPart = (sha1: string) => {
    const whole = deliveries.recordOf(sha1);
    return whole && withOrders(whole, ({ entryId }) => entryId === entry.id);
  };
  const servedElsewhere = entry.twinSha1s.flatMap((sha1) => contents.get(sha1) ?? []);
  const earlier = [...servedElsewhere, ...entry.contents].findLast(
    ({ sha1 }) => (named || sha1 === id) && ownPart(sha1),
  );
  const record = earlier && ownPart(earlier.sha1);
  const path = earlier?.sharedPath && entry.path;
  if (!earlier || !record || path === undefined) throw notCorrectable('you have not sent it from your own files');
  if (record.end === 'withdrawn') throw notCorrectable('its delivery was ended; send it anew');
  if (record.circle !== deliveries.circle) {
    throw notCorrectable('your peer had another key or group when you sent it; set that again, or send it anew');
  }
  const isPublic = !earlier.sent;
  if (isPublic && paths.isWatched(path)) throw notCorrectable('each change of it is published already');
  const orders = ordersOf(pinnedRecord(record)).map(({ to, mode }) => ({ to, mode }));
  if (isPublic && orders.every(({ mode }) => mode === 'plain')) {
    throw notCorrectable('it was shared without --update or --keep-edits; share it again with one of them');
  }
  return { path, isPublic, isWatched: false, orders, ...(await choicesFor(entry, notes, earlier)), earlier };
}

/** The entry may also have a received content, which is no version of this user. */
function ownVersions({ contents }: Entry): PeerContent[] {
  return contents.filter(({ download, sent }) => download?.isShared ?? sent !== undefined);
}

/** @param delivered the version that machines have */
async function choicesFor(
  entry: Entry,
  notes: ChoiceNotes,
  delivered?: PeerContent,
): Promise<Pick<SendPlan, 'choices' | 'areChoicesUnknown'>> {
  const all = [...watchedChoicesOf(entry), ...(await notes.of(entry.path!))];
  const own = all.findLast(({ sha1 = '' }) => (delivered ? sha1 === delivered.sha1 : entry.sha1s.includes(sha1)));
  const isDelivered = delivered !== undefined;
  // A single file leaves nothing out, and has no notes.
  const areChoicesUnknown = isDelivered && !own && delivered.download?.info.isFolder !== false;
  const root = entry.path!;
  const choices =
    own && isDelivered
      ? choicesToCorrect(all, own, root)
      : { remembered: rememberedIn(all, root), followLinks: own?.followLinks };
  const remembered = addUp([...(choices.remembered ?? []), ...(await notes.inherited(root))]);
  return { choices: { ...choices, remembered }, areChoicesUnknown };
}

function notCorrectable(why: string): PeerError {
  return new PeerError('NOT_CORRECTABLE', `this cannot be corrected here, because ${why}`);
}
