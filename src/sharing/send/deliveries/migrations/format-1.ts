// Converts a delivery that a release from 0.5.0 to 0.8.0 has stored. All of them call their format 1, and each has added
// fields. This runs when the deliveries are restored, because it needs the entries and the user's keys.

import type { Entry } from '../../../entries/entry.ts';
import { absentOf, type Likeness } from '../../../machines/machine-ids.ts';
import { isAddress, pinnedTarget, pinOf } from '../../../machines/targets.ts';
import { continuedBy } from '../../../versions/signing/migrations/lineages.ts';
import type { PathKeys } from '../../../versions/signing/path-keys.ts';
import type { StoredPins } from '../../address-pins.ts';
import { type DeliveryMode, isExact } from '../../delivery-mode.ts';
import type { SendingPeer } from '../../sending-peer.ts';
import { type DeliveredVersion, nameOf } from '../delivered-version.ts';
import { type DeliveryOrder, type DeliveryRecord, LIFETIME_MS } from '../delivery-record.ts';

interface StoredVersion extends Pick<DeliveredVersion, 'origin' | 'version' | 'replaces'> {
  /** Missing in 0.6.0. */
  readonly sequence?: number | undefined;
  /** The same version with the keys of other folders, for receivers up to 0.6.0. */
  readonly heldKeys?: readonly unknown[] | undefined;
}

interface StoredOrder extends Pick<DeliveryOrder, 'to' | 'entryId'> {
  readonly mode: DeliveryMode | 'mirror';
  readonly signed?: StoredVersion | undefined;
}

interface StoredRecord extends StoredOrder, Omit<DeliveryRecord, keyof StoredOrder | 'earlier' | 'latecomers'> {
  /** `known` has the machines that the sender knew. Those that had long been off got no line. */
  readonly latecomers?: { readonly open: readonly string[]; readonly known?: readonly Likeness[] } | undefined;
  readonly earlier?: readonly StoredOrder[] | undefined;
}

/** It can be repeated, in case the result is not saved. */
export async function fromFormat1(stored: StoredRecord, peer: SendingPeer): Promise<DeliveryRecord> {
  const entry = peer.paths.entries.withSha1(stored.id);
  await noteHandOut(stored, entry, peer.keys);
  const own = peer.contents.get(stored.id)?.version;
  const earlier: DeliveryOrder[] = [];
  for (const order of stored.earlier?.toReversed() ?? []) earlier.unshift(await orderOf(order, entry, own, peer.keys));
  const { mode, entryId, signed } = await orderOf(stored, entry, own, peer.keys);
  return {
    ...stored,
    ...withKnownMachines(stored, peer.scope.clock.unixMs()),
    format: 2,
    mode,
    entryId,
    signed,
    pins: pinsOf(stored),
    earlier,
  };
}

/** Gives a line to each machine that the delivery still awaits, so that it counts as missing. */
function withKnownMachines(
  stored: StoredRecord,
  nowMs: number,
): Pick<DeliveryRecord, 'machines' | 'latecomers' | 'end'> {
  const { to, machines, end, until } = stored;
  const latecomers = stored.latecomers && { open: stored.latecomers.open };
  const isOver = end === 'withdrawn' || nowMs >= (until ?? 0);
  const awaited = isOver ? [] : absentOf(stored.latecomers?.known ?? [], machines);
  if (awaited.length === 0) return { machines, latecomers, end };
  const targets = to.filter((target) => !isAddress(target));
  return { machines: [...machines, ...awaited.map((each) => ({ ...each, targets }))], latecomers, end: undefined };
}

/** Up to 0.7.0, all commands are for the entry that stores the record. */
async function orderOf(
  order: StoredOrder,
  entry: Entry | undefined,
  own: DeliveredVersion['version'] | undefined,
  keys: PathKeys | undefined,
): Promise<DeliveryOrder> {
  const { to, entryId = entry?.id } = order;
  const mode = order.mode === 'mirror' ? 'update' : order.mode;
  if (!order.signed) return { to, mode, entryId };
  const { heldKeys = [], sequence, ...signed } = order.signed;
  if (sequence !== undefined) {
    return { to, mode, entryId, signed: { ...signed, sequence, hasLineage: heldKeys.length > 0 || undefined } };
  }
  // The numbers of 0.6.0 are in order, and below any clock's.
  const numbered = { ...signed, sequence: signed.version.number };
  if (!keys || entry?.path === undefined) return { to, mode, entryId, signed: numbered };
  return {
    to,
    mode,
    entryId,
    signed: await withOwnKey(numbered, own ?? signed.version, { to, mode }, entry.path, keys),
  };
}

/** Release 0.6.0 signed an update with the key of another folder, and did not note the path that it came from. */
async function withOwnKey(
  former: DeliveredVersion,
  own: DeliveredVersion['version'],
  { to, mode }: DeliveryOrder,
  path: string,
  keys: PathKeys,
): Promise<DeliveredVersion> {
  const name = nameOf({ origin: path, version: former.version });
  const key = keys.publicKeyOf(path, name.audience);
  await keys.deliveredPaths.note(name, { key, sha1: former.version.sha1, path, to });
  const signer = keys.keyOf(path, name.audience);
  const version = former.origin === path ? former.version : await keys.versionToDeliver(signer, own);
  const lineages = continuedBy(await keys.lineages.of(name), path, isExact(mode));
  return { origin: path, version, sequence: former.sequence, hasLineage: lineages.length > 0 || undefined };
}

/** Releases up to 0.6.0 stored no pins, but their lines show who has answered at each address. */
function pinsOf({ pins, to, machines }: StoredRecord): StoredPins {
  const typed = to.filter((target) => isAddress(target) && !pinOf(target));
  const answered = (host: string) => machines.filter(({ targets }) => targets.includes(host));
  const pinsAt = (host: string) => answered(host).map(({ machine }) => pinnedTarget({ host, machine }));
  return pins ?? Object.fromEntries(typed.map((host) => [host, pinsAt(host)]));
}

/** Releases up to 0.6.0 noted no hand-out. Release 0.6.0 kept in the entry when its deliveries began. */
async function noteHandOut(stored: StoredRecord, entry: Entry | undefined, keys: PathKeys | undefined): Promise<void> {
  const { to, mode, until } = stored;
  if (until === null || !keys || entry?.path === undefined || keys.handOuts.of(entry.path).length > 0) return;
  const { handOuts } = (entry.saved ?? {}) as { handOuts?: readonly { readonly first: number }[] };
  const since = handOuts?.[0]?.first ?? until - LIFETIME_MS;
  await keys.handOuts.note(entry.path, { to, since, keepsEdits: mode === 'keep-edits' });
}
