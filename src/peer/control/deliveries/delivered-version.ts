// The version that the offers of a delivery carry. It may have the key of an earlier folder of the same name, while the
// content keeps the version of its own path. It is numbered once, at the user's command, so no restart can put last
// night's delivery above tonight's.

import { basename } from 'node:path';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { encodeVersion, signVersion, succession, type Version } from '../../base/versions/version.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { DeliveredName } from '../../content/signing/lineages.ts';
import { mayExist } from '../../paths/may-exist.ts';
import { type DeliveryMode, isExact } from '../../sending/delivery-mode.ts';
import type { Report } from '../../sending/offer-messages.ts';
import type { SendingPeer } from '../../sending/sending-peer.ts';
import { PeerError } from '../peer-error.ts';
import { chooseOrigin, coversTarget, type OriginQuestion } from './choose-origin.ts';

/** Machines of one run whose repeated reports cost no look at the disk. */
const MAX_NOTED = 1_000;

export interface DeliveredVersion {
  /** The path whose key has signed it. */
  readonly origin: string;
  readonly version: Version;
}

interface SignedDelivery {
  readonly to: readonly string[];
  readonly mode: DeliveryMode;
  readonly signed?: DeliveredVersion | undefined;
}

/** Returns undefined for a download that is passed on, and for an offer to follow. @throws {PeerError} FOLLOWED */
export async function signDelivery(
  { keys }: SendingPeer,
  { sharedPath: source, version: own }: PeerContent,
  { to, mode }: SignedDelivery,
  machines: OriginQuestion['machines'],
): Promise<DeliveredVersion | undefined> {
  if (!keys || source === undefined || !own || mode === 'follow') return undefined;
  const { lineages } = keys;
  const name = nameOf({ origin: source, version: own });
  const delivery = { source, to, isExact: isExact(mode) };
  // A plain public offer carries no version, so its machines learn that of the content.
  if (name.audience === 'public' && mode === 'plain') {
    await lineages.noteDelivery(name, { ...delivery, origin: source });
    return { origin: source, version: own };
  }
  const mayLackNotes = await lineages.mayLackNotes(own);
  const origin = chooseOrigin(await lineages.of(name), { ...delivery, mayLackNotes, machines });
  // Any machine could pass a public version on to the followers of its key.
  const mayReachFollowers = name.audience === 'public' && origin !== source;
  if (mayReachFollowers && (await lineages.wasWatched(origin)) && (await mayExist(origin))) {
    const message = `these machines have ${name.name} from ${origin}, which you have published with --watch, so its followers could get these files too; update the machines from that path, or move it away`;
    throw new PeerError('FOLLOWED', message);
  }
  await lineages.noteDelivery(name, { ...delivery, origin });
  return { origin, version: await keys.versionToDeliver(keys.keyOf(origin, name.audience), own) };
}

/** Returns the key that proves a run to be the original sender's; undefined for a download that is passed on. */
export function signerOf(
  { keys }: SendingPeer,
  content: PeerContent,
  { signed }: SignedDelivery,
): SigningKey | undefined {
  const origin = signed?.origin ?? content.sharedPath;
  return origin === undefined ? undefined : keys?.keyOf(origin, content.sent ? 'sent' : 'public');
}

/** Returns the version that a run offers now, from `encodeVersion`. */
export function offeredVersion(
  peer: SendingPeer,
  first: PeerContent,
  delivery: SignedDelivery,
): Uint8Array | undefined {
  const content = peer.contents.get(first.sha1) ?? first;
  const own = content.version;
  const signed = delivery.signed?.version;
  // Its own version is the later one after the publisher has repaired a lost counter.
  if (!signed || !own || succession(signed, own) === 'newer') return content.encodedVersion;
  if (signed.manifest === own.manifest) return encodeVersion(signed);
  // The same bytes were shared again with other times. The number stays, so that later deliveries still come after it.
  return encodeVersion(signVersion(signerOf(peer, content, delivery)!, { ...signed, manifest: own.manifest }));
}

/** Returns a listener for the reports of a run. It notes on which machines the key has the name. */
export function outcomeNoter({ keys, scope }: SendingPeer, { signed, mode }: SignedDelivery): (report: Report) => void {
  const noted = new RecentMap<string, boolean>(MAX_NOTED);
  return ({ name: machine, state, isBeside }) => {
    // In other modes, a changed file arrives beside one of the same key.
    const isOutcome = isBeside ? isExact(mode) : state === 'done';
    const isHeld = !isBeside;
    if (!keys || !signed || !isOutcome || noted.get(machine) === isHeld) return;
    noted.set(machine, isHeld);
    scope.spawn(() => keys.lineages.noteOutcome(nameOf(signed), signed.origin, machine, isHeld));
  };
}

/** Returns whether a delivery brings a later version to all targets of another one. */
export function supersedes(later: SignedDelivery, earlier: SignedDelivery): boolean {
  if (!later.signed || !earlier.signed || !isExact(later.mode)) return false;
  if (succession(earlier.signed.version, later.signed.version) !== 'newer') return false;
  return earlier.to.every((other) => later.to.some((target) => coversTarget(target, other)));
}

function nameOf({ origin, version }: DeliveredVersion): DeliveredName {
  return { name: basename(origin), audience: version.isPrivate ? 'sent' : 'public' };
}
