// What a machine does about an offer to follow. Such an offer stands for a key, and names its latest version.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { parseVersion, uncheckedVersion } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import type { Offer } from './offer-messages.ts';
import { NOTHING, progressOf, type ReportedProgress } from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

/** A follower learns of a version within a second or two. After this time, the offer is of another publisher. */
const HEAD_START_MS = 5_000;

/** Returns the key that an offer asks to follow; undefined for other offers. */
export function keyOf(offer: Offer): string | undefined {
  return offer.mode === 'follow' ? (followedVersion(offer)?.key ?? '') : undefined;
}

/** Returns the sha1 that accepting an offer downloads first. */
export function firstSha1(offer: Offer): string {
  return followedVersion(offer)?.sha1 ?? formatInfoHash(offer.infoHash);
}

/** Returns whether a repetition of an offer names a later version, and promises the same otherwise. */
export function isLater(next: Offer, known: Offer): boolean {
  const numberOf = (offer: Offer) => followedVersion(offer)?.number ?? 0;
  if (numberOf(next) <= numberOf(known) || next.name !== known.name) return false;
  return known.mode === 'follow' && parseVersion(next.version!)?.key === keyOf(known);
}

/** Its signature is not checked. */
function followedVersion({ mode, version }: Offer): ReturnType<typeof uncheckedVersion> {
  return mode === 'follow' && version ? uncheckedVersion(version) : undefined;
}

/** Returns the content by which the peer follows a key. */
export function followedBy({ contents, paths }: SendingPeer, key: string): PeerContent | undefined {
  return contents.all.find(
    ({ sha1, version, sharedPath }) => version?.key === key && !sharedPath && paths.statusOf(sha1),
  );
}

/** Returns whether the peer follows a key, even if it has no content of it just now. */
export function hasFollower({ paths }: SendingPeer, key: string): boolean {
  return paths.entries.all.some(({ source }) => source?.saved.role === 'follow' && source.state.key === key);
}

/**
 * Waits for a follower of the offered name to take the content. An ordinary offer does not name its publisher, and may
 * be the next version: a download of its own would put that beside the followed folder, which could then never get it.
 * @throws the reason of the scope's signal
 */
export async function yieldToFollower(
  { contents, paths }: SendingPeer,
  offer: Offer,
  folder: string,
  scope: Scope,
): Promise<void> {
  const sha1 = formatInfoHash(offer.infoHash);
  const follows = (each: PeerContent) => {
    const status = each.name === offer.name && each.folder === folder ? paths.statusOf(each.sha1) : undefined;
    return status?.role === 'follow' && status.state !== 'paused';
  };
  if (contents.get(sha1) || !contents.all.some(follows)) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const forget = contents.on((changed) => changed === sha1 && resolve());
  const timer = scope.after(HEAD_START_MS, resolve).unref();
  await untilAborted(promise, scope.signal).finally(forget);
  timer.cancel();
}

export function followerProgress({ paths }: SendingPeer, content: PeerContent): ReportedProgress {
  const { state, version, problem } = paths.statusOf(content.sha1)!;
  // Anybody may ask, and the message has paths.
  if (state === 'paused' || state === 'waiting') return { ...NOTHING, state: 'paused', reason: problem?.code };
  const progress = progressOf(content);
  return version === null
    ? { ...progress, state: 'downloading' }
    : { ...NOTHING, bytesDone: progress.bytesDone, state: 'done' };
}
