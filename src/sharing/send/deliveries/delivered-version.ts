// The version that the offers of a delivery carry. It has the key of its own path, so it means nothing to the followers
// of another folder. It is numbered once, at the user's command, so no restart can put last night's delivery above
// tonight's.

import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { encodeVersion, signVersion, succession, type Version } from '../../../peer/base/versions/version.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import { coversTarget } from '../../machines/targets.ts';
import type { DeliveredName } from '../../versions/signing/delivered-paths.ts';
import { continuedBy } from '../../versions/signing/migrations/lineages.ts';
import { type DeliveryMode, isExact } from '../delivery-mode.ts';
import type { SendingPeer } from '../sending-peer.ts';

export interface DeliveredVersion {
  /** The path whose key has signed it. */
  readonly origin: string;
  readonly version: Version;
  /** See `DeliveryNote`. */
  readonly sequence: number;
  /** See `DeliverySummary`. */
  readonly replaces?: string | undefined;
  /** True if some machines have its item under the key of another folder. See `Lineage`. */
  readonly hasLineage?: boolean | undefined;
}

interface SignedDelivery {
  readonly to: readonly string[];
  readonly mode: DeliveryMode;
  readonly signed?: DeliveredVersion | undefined;
}

/** Returns undefined for a download that is passed on, and for an offer to follow. */
export async function signDelivery(
  { keys }: SendingPeer,
  { sharedPath: origin, version: own }: PeerContent,
  { to, mode }: SignedDelivery,
): Promise<DeliveredVersion | undefined> {
  if (!keys || origin === undefined || !own || mode === 'follow') return undefined;
  const name = nameOf({ origin, version: own });
  const signer = keys.keyLike(origin, name.audience, own.key);
  const key = Buffer.from(signer.publicKey).toString('hex');
  const { sequence, previous } = await keys.deliveredPaths.note(name, { key, sha1: own.sha1, path: origin, to });
  // A plain public offer replaces nothing, so it carries the version of the content.
  if (name.audience === 'public' && mode === 'plain') return { origin, version: own, sequence };
  const isReplacing = isExact(mode) && previous && previous.path !== origin && overlap(previous.to, to);
  const lineages = continuedBy(await keys.lineages.of(name), origin, isExact(mode));
  return {
    origin,
    version: await keys.versionToDeliver(signer, own),
    sequence,
    replaces: isReplacing ? previous.path : undefined,
    hasLineage: lineages.length > 0 || undefined,
  };
}

/** Returns the key that proves a run to be the original sender's; undefined for a download that is passed on. */
export function signerOf(
  { keys }: SendingPeer,
  content: PeerContent,
  signed: DeliveredVersion | undefined,
): SigningKey | undefined {
  const origin = signed?.origin ?? content.sharedPath;
  const key = (signed?.version ?? content.version)?.key;
  return origin === undefined ? undefined : keys?.keyLike(origin, content.sent ? 'sent' : 'public', key);
}

/** Returns the version that a run offers now, from `encodeVersion`. */
export function offeredVersion(
  peer: SendingPeer,
  first: PeerContent,
  delivered: DeliveredVersion | undefined,
): Uint8Array | undefined {
  const content = peer.contents.get(first.sha1) ?? first;
  const own = content.version;
  const signed = delivered?.version;
  // Its own version is the later one after the publisher has repaired a lost counter.
  if (!signed || !own || succession(signed, own) === 'newer') return content.encodedVersion;
  if (signed.manifest === own.manifest) return encodeVersion(signed);
  // The same bytes were shared again with other times. The number stays, so that later deliveries still come after it.
  return encodeVersion(signVersion(signerOf(peer, content, delivered)!, { ...signed, manifest: own.manifest }));
}

/** Returns whether an update replaces an earlier update of the same name for all of its targets. */
export function supersedes(later: SignedDelivery, earlier: SignedDelivery): boolean {
  if (!later.signed || !earlier.signed || !isExact(later.mode) || !isExact(earlier.mode)) return false;
  if (!isDeepStrictEqual(nameOf(later.signed), nameOf(earlier.signed))) return false;
  if (later.signed.sequence <= earlier.signed.sequence) return false;
  return earlier.to.every((other) => later.to.some((target) => coversTarget(target, other)));
}

export function nameOf({ origin, version }: Pick<DeliveredVersion, 'origin' | 'version'>): DeliveredName {
  return { name: basename(origin), audience: version.isPrivate ? 'sent' : 'public' };
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.some((other) => coversTarget(one, other) || coversTarget(other, one)));
}
