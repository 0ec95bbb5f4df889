// Describes a download from a URL in words. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import type { Look } from '../../components/badge.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatPercent } from '../../formatting/numbers.ts';

export type WebView = NonNullable<PeerContentView['web']>;

const STEP_LOOKS: Record<NonNullable<WebView['step']>, Look> = {
  asking: { label: 'Asking the server', icon: 'search', tone: 'info' },
  waiting: { label: 'Waiting', icon: 'clock', tone: 'info' },
  fetching: { label: 'From the server', icon: 'download', tone: 'info' },
  copying: { label: 'From neighbours', icon: 'download', tone: 'info' },
  checking: { label: 'Checking', icon: 'refresh', tone: 'info' },
};

const DIGEST_SOURCES: Record<NonNullable<WebView['digestFrom']>, string> = {
  user: 'You gave it.',
  server: 'The server stated it.',
  download: 'Computed from what the server sent. There was none to compare it with.',
};

/**
 * Returns whether it is a download from a URL that is unfinished or not shared. Its `sha1` is only an ID then, and it
 * has no pieces, peers, list of files or link.
 */
export function lacksTorrent({ sha1, web }: PeerContentView): boolean {
  return web?.id === sha1;
}

/** Returns undefined if it looks like any other content. */
export function urlLook(content: PeerContentView): Look | undefined {
  if (!lacksTorrent(content)) return undefined;
  if (content.state === 'seeding') return { label: 'Complete, not shared', icon: 'check', tone: 'ok' };
  const { step } = content.web!;
  return step === null ? undefined : STEP_LOOKS[step];
}

/** Says what the machine that this one waits for is doing. The words follow that machine's name. */
export function fetcherText(bytes: number, size: number | null): string {
  // The number is only that machine's claim.
  return `fetches it: ${size ? formatPercent(Math.min(1, bytes / size)) : formatBytes(bytes)}`;
}

/** Says where the SHA-256 comes from, or why there is none. */
export function digestText({ digestFrom }: WebView): string {
  if (digestFrom !== null) return DIGEST_SOURCES[digestFrom];
  return 'Not known yet. Without one, this machine downloads alone, and shows it here at the end.';
}

/** Returns the command for other machines; undefined if they know the digest already, or cannot get the file here. */
export function commandForOthers({ url, sha256, digestFrom, isShared }: WebView): string | undefined {
  if (digestFrom !== 'download' || !isShared) return undefined;
  const quoted = /^[\w:/.%+@=-]+$/.test(url) ? url : `'${url.replaceAll("'", '%27')}'`;
  return `swarmkeeper get ${quoted} --sha256 ${sha256} --share`;
}
