// Describes the state of a content in words. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { isIncomplete } from '../../../../src/peer/base/lacks.ts';
import type { Look } from '../../components/badge.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatDuration } from '../../formatting/durations.ts';
import { formatPlural } from '../../formatting/numbers.ts';
import { followingLook, problemOf } from '../follow/following-words.ts';
import { deliveryLook, isPending } from '../send/deliveries/delivery-words.ts';
import { hasEdits } from './edit-words.ts';
import { lacksTorrent, urlLook } from './url-words.ts';

/** It stands for a possible passkey in a tracker's URL. */
const MASK = '***';
const STALLED_LOOK: Look = { label: 'Waiting', icon: 'clock', tone: 'warning' };

/** Returns whether the files of a content are known and wait for the user's choice. */
export function isUndecided(content: PeerContentView): boolean {
  const { state, reason, size, bytesDone, bytesLeft, following, taken } = content;
  if (following?.version || taken || lacksTorrent(content)) return false;
  return state === 'paused' && reason === null && bytesLeft !== null && bytesDone === 0 && size !== 0;
}

/** Returns whether the user has moved or deleted all of a finished download. */
export function isGone(content: PeerContentView): boolean {
  const { state, taken, bytesDone } = content;
  return state === 'paused' && taken !== undefined && bytesDone === 0 && !hasEdits(content);
}

/** Returns whether the user has changed an original after sending it. The peer reports that as a download. */
export function isChangedOriginal({ state, isShared, sentBy }: PeerContentView): boolean {
  return isShared === true && sentBy !== undefined && state === 'downloading';
}

/** Returns whether nothing is left to download or to check. */
export function isFinished(content: PeerContentView): boolean {
  const { state, bytesDone, bytesLeft, size, taken, following } = content;
  if (state === 'seeding' || following?.role === 'watch' || isChangedOriginal(content)) return true;
  return state === 'paused' && bytesLeft === 0 && (bytesDone > 0 || size === 0 || taken !== undefined);
}

/** Returns whether another machine has sent it privately to this one. */
export function isReceived({ sentBy, isShared, version }: PeerContentView): boolean {
  return sentBy !== undefined && !isShared && version?.isOwn !== true;
}

/** Returns the machine that has sent it to this one; empty if none has. */
export function senderOf(content: PeerContentView): string {
  return isReceived(content) ? content.sentBy! : '';
}

/** Says how large a content is, and how much of it is here if that is known and not all. */
export function amountOf(content: PeerContentView): string {
  const { size, bytesDone, bytesLeft, taken } = content;
  if (size === null) return bytesDone > 0 ? `${formatBytes(bytesDone)}, size unknown` : 'size unknown';
  if (isChangedOriginal(content)) return formatBytes(size);
  if (bytesLeft) return `${formatBytes(bytesDone)} of ${formatBytes(bytesDone + bytesLeft)}`;
  // With no bytes here and none to get, its files are away or none is chosen. An edit makes nothing partial.
  return taken || bytesDone === 0 || bytesDone === size
    ? formatBytes(size)
    : `${formatBytes(bytesDone)} of ${formatBytes(size)}`;
}

function isOnlyPrivate({ isPrivate, publicIn }: PeerContentView): boolean {
  return isPrivate && publicIn === undefined;
}

/** Returns whether a peer is connected or a web seed is in use. */
function hasSources(content: PeerContentView): boolean {
  return content.peers > 0 || usesWebSeed(content);
}

function usesWebSeed({ webSeeds = [] }: PeerContentView): boolean {
  return webSeeds.some(({ state }) => state === 'active');
}

export function stateOf(content: PeerContentView): Look {
  const { state, reason, downSpeed, reuseSpeed = 0, following, delivery, isPrivate } = content;
  if (isChangedOriginal(content)) return { label: 'Changed', icon: 'info', tone: 'warning' };
  if (content.feed?.isRetired && state !== 'paused') return { label: 'Retired', icon: 'info', tone: 'neutral' };
  if (content.stall) return STALLED_LOOK;
  const look = following ? followingLook(following) : urlLook(content);
  if (look) return look;
  switch (state) {
    case 'metadata':
      return { label: 'Getting file list', icon: 'search', tone: 'info' };
    case 'checking':
      return { label: 'Checking', icon: 'refresh', tone: 'info' };
    case 'downloading':
      if (reuseSpeed > 0) return { label: 'Downloading', icon: 'download', tone: 'info' };
      if (!hasSources(content)) return { label: 'Looking for peers', icon: 'search', tone: 'warning' };
      return downSpeed > 0
        ? { label: 'Downloading', icon: 'download', tone: 'info' }
        : { label: 'Waiting for peers', icon: 'clock', tone: 'warning' };
    case 'seeding':
      if (isIncomplete(content)) return { label: 'Incomplete', icon: 'warning', tone: 'warning' };
      if (content.trackerWarning) return { label: 'Tracker warns', icon: 'share', tone: 'warning' };
      if (isReceived(content))
        return { label: 'Received', icon: isOnlyPrivate(content) ? 'lock' : 'share', tone: 'ok' };
      // A public content is still shared after its delivery.
      if (delivery && (isOnlyPrivate(content) || isPending(delivery))) return deliveryLook(delivery, isPrivate);
      if (isOnlyPrivate(content)) return { label: 'Private', icon: 'lock', tone: 'neutral' };
      return { label: 'Sharing', icon: 'share', tone: 'ok' };
    case 'paused':
      if (reason !== null) return { label: 'Stopped', icon: 'error', tone: 'danger' };
      if (content.hasFinishedSeeding) return { label: 'Finished', icon: 'check', tone: 'neutral' };
      if (isGone(content)) return { label: 'Moved', icon: 'contents', tone: 'neutral' };
      if (isUndecided(content)) return { label: 'Not started', icon: 'contents', tone: 'neutral' };
      return { label: 'Paused', icon: 'pause', tone: 'neutral' };
  }
}

/** Returns the progress from 0 to 1; undefined while unknown. */
export function progressOf(content: PeerContentView): number | undefined {
  const { size, bytesDone, bytesLeft, state } = content;
  if (state === 'seeding') return 1;
  if (bytesLeft === null || state === 'metadata') return undefined;
  if (bytesDone === 0) return size === 0 ? 1 : 0;
  return bytesDone / (bytesDone + bytesLeft);
}

/** Returns what is wrong with an item, for its row. */
export function troubleOf(content: PeerContentView): string | null {
  const { following, reason, stall } = content;
  if (isChangedOriginal(content)) return 'your changes are not sent yet';
  if (stall) return stall.message;
  return following ? (problemOf(following)?.message ?? null) : reason;
}

/** Estimates the time left at the current speed; undefined if the content is not being downloaded. */
export function timeLeft({ state, bytesLeft, downSpeed, reuseSpeed = 0 }: PeerContentView): string | undefined {
  const speed = downSpeed + reuseSpeed;
  if (state !== 'downloading' || bytesLeft === null || speed < 1) return undefined;
  const ms = (bytesLeft / speed) * 1_000;
  return ms > MOST_MS ? 'more than a year' : formatDuration(Math.max(1_000, ms));
}

/**
 * Returns how many other peers the trackers know; undefined before they reply. They count this peer too while it is
 * active.
 */
export function otherPeers(content: PeerContentView): { seeders: number; leechers: number } | undefined {
  const { state, size, bytesDone, seeders, leechers } = content;
  if (seeders === null) return undefined;
  const isActive = state === 'metadata' || state === 'downloading' || state === 'seeding';
  const isSeeder = state === 'seeding' && bytesDone === size;
  return {
    seeders: Math.max(0, seeders - Number(isActive && isSeeder)),
    leechers: Math.max(0, (leechers ?? 0) - Number(isActive && !isSeeder)),
  };
}

/**
 * Returns whether pieces that no connected peer has may never arrive. If the trackers know a complete peer, it may be
 * connected already: a lone seeder announces each piece shortly before it sends it.
 */
export function isEndangered(content: PeerContentView): boolean {
  return content.state === 'downloading' && otherPeers(content)?.seeders === 0 && !usesWebSeed(content);
}

/** Says how many pieces arrived damaged, and from which peer; undefined if there were none. */
export function wrongPieces({ wrongPieces, wrongFrom }: PeerContentView): string | undefined {
  if (wrongPieces === 0) return undefined;
  const from = wrongFrom === null ? '' : `, the last from ${wrongFrom}`;
  return `${formatPlural(wrongPieces, 'piece')} arrived damaged${from}. Damaged pieces are downloaded again.`;
}

const MOST_MS = 365 * 24 * 60 * 60 * 1_000;

export type Filter = 'all' | 'downloading' | 'sharing' | 'private' | 'paused';

export function isIn(content: PeerContentView, filter: Filter, search: string): boolean {
  const { state, name, sha1 } = content;
  const fits =
    filter === 'all' ||
    (filter === 'sharing' && state === 'seeding' && !isOnlyPrivate(content)) ||
    (filter === 'private' && isOnlyPrivate(content)) ||
    (filter === 'paused' && state === 'paused') ||
    (filter === 'downloading' && state !== 'paused' && state !== 'seeding' && !isChangedOriginal(content));
  const has = (text: string) => fold(text).includes(fold(search));
  return fits && (search === '' || has(name ?? '') || has(senderOf(content)) || sha1.startsWith(search.toLowerCase()));
}

function fold(text: string): string {
  return text.normalize().toLowerCase();
}

/**
 * Returns a magnet link (BEP 9). It leaves out each tracker whose URL may have a passkey, and the cluster, which peers in
 * the network find themselves.
 */
export function magnetLink({ sha1, name, trackers = [] }: Pick<PeerContentView, 'sha1' | 'name' | 'trackers'>): string {
  const open = trackers.filter(({ url, isCluster }) => !isCluster && !url.includes(MASK));
  const field = (key: string, value: string) => `&${key}=${encodeURIComponent(value.toWellFormed())}`;
  const urls = open.map(({ url }) => field('tr', url)).join('');
  return `magnet:?xt=urn:btih:${sha1}${name === null ? '' : field('dn', name)}${urls}`;
}

/** Returns whether its sender has replaced an earlier version since this peer started. A hand-in is no correction. */
export function isCorrected(content: PeerContentView): boolean {
  const { update, sha1, answerTo } = content;
  return isReceived(content) && !answerTo && update?.state === 'updated' && update.from !== sha1;
}
