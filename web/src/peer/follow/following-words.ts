// Describes watched and followed contents in words. Pure, so that it can be tested.

import type { FollowerView, FollowingView } from '../../../../src/api/peer/follow/following-schemas.ts';
import type { Look } from '../../components/badge.tsx';
import { howManyHave, type Recipient } from '../send/machines/machine-words.ts';

/** Returns the state of a content if watching or following decides it. While it downloads, the download says more. */
export function followingLook({ role, state }: FollowingView): Look | undefined {
  switch (state) {
    case 'current':
      return { label: role === 'watch' ? 'Watching' : 'Following', icon: 'refresh', tone: 'ok' };
    case 'changing':
      return { label: 'Changing', icon: 'clock', tone: 'info' };
    case 'waiting':
      return { label: 'Needs attention', icon: 'warning', tone: 'warning' };
    case 'paused':
      return { label: 'Paused', icon: 'pause', tone: 'neutral' };
    case 'updating':
      return undefined;
  }
}

/** The peer reports an edit as a problem, but it is none for the user. */
export function problemOf({ problem }: FollowingView): FollowingView['problem'] {
  return problem?.code === 'EDITED' ? null : problem;
}

/** For example "version 3", or "version 3 → 5" while a newer one is known. */
export function versionText({ version, newest }: FollowingView): string {
  if (version === null) return newest === null ? 'no version yet' : `getting version ${newest}`;
  return newest === null || newest === version ? `version ${version}` : `version ${version} → ${newest}`;
}

export function followerLook({ state, version, problem }: FollowerView, newest: number | null): Look {
  if (state === 'away') return { label: 'Away', icon: 'leave', tone: 'neutral' };
  if (state === 'paused') return { label: 'Paused', icon: 'pause', tone: 'neutral' };
  if (state === 'updating') return { label: 'Updating', icon: 'download', tone: 'info' };
  // An edit that stops its download is reported as a failure.
  if (problem === 'EDITED' && version === newest) return { label: 'Edited', icon: 'file', tone: 'warning' };
  if (problem === 'REPLACED') return { label: 'Behind by choice', icon: 'clock', tone: 'info' };
  if (state === 'failed' && problem !== 'EDITED') return { label: 'Has a problem', icon: 'error', tone: 'danger' };
  if (version === newest) return { label: 'Up to date', icon: 'check', tone: 'ok' };
  return { label: 'Behind', icon: 'clock', tone: 'info' };
}

/** Says how many machines have the newest version; undefined if none should have it. */
export function followersText(
  followers: readonly FollowerView[],
  others: readonly Recipient[],
  newest: number | null,
  what = `version ${newest}`,
): string | undefined {
  const total = followers.length + others.length;
  return total === 0
    ? undefined
    : howManyHave(followers.filter(({ version }) => version === newest).length, total, what);
}
