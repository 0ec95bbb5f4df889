// A shared path has one version at a time. A download that has missed its version would wait for it forever.

import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { succession } from '../../../peer/base/versions/version.ts';
import type { ContentList } from '../../../peer/content/content-list.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { WantedContent } from '../../../peer/content/wanted-content.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { PeerError } from '../../base/peer-error.ts';

const POLL_MS = 3_000;
/** A download may be idle for weeks. The time between two polls grows to this. */
const LONGEST_POLL_MS = 60_000;
/** Anybody can share something under a name. That ends a download only after its own peers have had time to return. */
const STRANGER_MS = 15_000;

/** The publisher of an incomplete download shares a later version instead. */
export class SupersededError extends PeerError {
  readonly sha1: string;
  readonly key: string;
  readonly saveAs: string | undefined;

  constructor({ infoHash, name, saveAs }: WantedContent, key: string) {
    super('SUPERSEDED', `the publisher of ${name} has changed it, and shares a new version now`);
    this.sha1 = formatInfoHash(infoHash);
    this.saveAs = saveAs;
    this.key = key;
  }
}

export interface NamedDownload {
  readonly scope: Scope;
  readonly content: PeerContent;
  /** What its name led to, and the same search again. */
  readonly found: WantedContent;
  readonly find: () => Promise<WantedContent>;
  /** Returns false in a network to which the name must not be revealed. */
  readonly mayAsk: () => boolean;
  /** A follower that knows a version learns of later ones from its publisher. */
  readonly isFollowed: () => boolean;
  /** Returns the bytes that the peer has received. A download may only be waiting for its turn. */
  readonly received: () => number;
}

/**
 * Looks a name up again whenever nothing arrives. It never resolves.
 * @throws {SupersededError} {@link PeerError} NO_LONGER_SHARED; the reason of the signal
 */
export async function whenSuperseded(download: NamedDownload, signal: AbortSignal): Promise<never> {
  const { scope, content, found, find, isFollowed, received } = download;
  for (let idleMs = 0; ;) {
    const before = received();
    const waitMs = Math.min(LONGEST_POLL_MS, Math.max(POLL_MS, idleMs / 10));
    await scope.sleep(waitMs, signal);
    if (isFollowed() && content.version) continue;
    const isWaiting = content.state === 'metadata' || content.state === 'downloading';
    idleMs = isWaiting && received() === before ? idleMs + waitMs : 0;
    // A failed lookup proves nothing, so the download keeps waiting.
    const next = idleMs > 0 && download.mayAsk() ? await find().catch(() => undefined) : undefined;
    const sha1 = next && formatInfoHash(next.infoHash);
    if (!next || !sha1 || sha1 === content.sha1 || next.name !== found.name || received() !== before) continue;
    const known = content.version ? [content.version] : (found.claimed ?? []);
    const steps = (next.claimed ?? []).flatMap((each) => known.map((old) => ({ ...each, is: succession(old, each) })));
    if (steps.some(({ is }) => is === 'older')) continue;
    // The cluster lists only the latest version of a key.
    const isListed = next.listedKey === (content.version?.key ?? found.listedKey);
    const key = steps.find(({ is }) => is === 'newer')?.key ?? (isListed ? next.listedKey : undefined);
    if (key !== undefined) throw new SupersededError(next, key);
    if (idleMs < STRANGER_MS) continue;
    const message = `nobody shares this ${found.name} any more. Another one is shared, but nothing shows that it is from the same publisher. If you trust it, run \`swarmkeeper get ${sha1}\``;
    throw new PeerError('NO_LONGER_SHARED', message);
  }
}

/** Pauses a download that nobody waits for, once its publisher has replaced it. Another publisher cannot end it. */
export function pauseIfSuperseded(download: NamedDownload, contents: ContentList): void {
  const { content, found } = download;
  const isOver = () => contents.get(content.sha1) !== content || content.state === 'seeding';
  if (isOver()) return;
  const scope = download.scope.child();
  scope.defer(contents.on((sha1) => sha1 === content.sha1 && isOver() && void scope.close()));
  scope.spawn(async (signal) => {
    const { message, code } = await successorOf(download, signal);
    signal.throwIfAborted();
    void scope.close();
    if (content.state === 'paused') return;
    const again = `\`swarmkeeper get ${found.name} --background\``;
    const advice = content.download ? `run ${again} with --update` : `remove this one, and run ${again}`;
    content.fail({ message: `${message}; ${advice}`, code });
  });
}

async function successorOf(download: NamedDownload, signal: AbortSignal): Promise<SupersededError> {
  for (;;) {
    const error = await whenSuperseded(download, signal).catch((each: unknown) => each);
    if (error instanceof SupersededError) return error;
    if (codeOf(error) !== 'NO_LONGER_SHARED') throw error;
  }
}
