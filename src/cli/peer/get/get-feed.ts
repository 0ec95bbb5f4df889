// `get --feed`, in this process or by the background peer.

import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, FeedStatus } from '../../../sharing/base/peer-control.ts';
import type { FeedNotice, LocalPeer } from '../../../sharing/items/local-peer.ts';
import { hasFailed, isComplete } from '../../../sharing/items/status/completion.ts';
import { CommandError } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import { shownPath } from '../../terminal/output.ts';
import { peerSettings } from '../peer-settings.ts';
import { keptLine } from '../running/feed-lines.ts';
import { limitsOf, tellSeeded } from '../seeding-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { tellDone, tellPaused } from './get-lines.ts';
import type { GetOptions } from './get-options.ts';
import { checkTargetFolder } from './target-folder.ts';

/** A download whose name is taken pauses for a moment, before it moves to its subfolder. */
const PAUSE_REPORT_MS = 2_000;

export async function getFeed(source: string, options: GetOptions, command: CommandUnknownOpts): Promise<void> {
  checkTargetFolder(options.output, [source]);
  const choices = { folder: options.output, removeRetired: options.removeRetired, seedingLimits: limitsOf(options) };
  if (options.background) {
    const { withBackgroundPeer } = await import('../running/background-peer.ts');
    await withBackgroundPeer(options, peerSettings(command, null, 'given'), async (peer, view) => {
      tellFollowing(await peer.followFeed(source, choices), 'Your peer follows', 'See `swarmkeeper list`', view);
    });
    return;
  }
  const stop = new AbortController();
  const signalled = stopSignal().then(() => stop.abort(new CommandError('INTERRUPTED', 'the feed was not read yet')));
  await withPeer(options, { keeps: 'downloads', downloads: options.output }, async (peer, view) => {
    new ReleaseReporter(peer, view, stop.signal).start();
    const feed = await peer.followFeed(source, { ...choices, signal: stop.signal });
    tellFollowing(feed, 'Following', 'Seeding until Ctrl-C.', view);
    await signalled;
  });
}

function tellFollowing(feed: FeedStatus, subject: string, hint: string, view: TransferView): void {
  const retired = feed.removesRetired ? 'retired releases are removed' : 'nothing is deleted';
  view.say([`${subject} ${feed.source} into ${shownPath(feed.folder)}; ${retired}. ${hint}`], {
    event: 'feed',
    ...feed,
  });
}

/** Prints what happens to each release. */
class ReleaseReporter {
  readonly #peer: LocalPeer;
  readonly #view: TransferView;
  readonly #signal: AbortSignal;
  /** When each unfinished release was added, by its sha1. */
  readonly #startedMs = new Map<string, number>();

  constructor(peer: LocalPeer, view: TransferView, signal: AbortSignal) {
    this.#peer = peer;
    this.#view = view;
    this.#signal = signal;
  }

  start(): void {
    this.#peer.onFeedNotice((notice) => this.#tell(notice));
    this.#peer.on((event) => {
      if (event.type !== 'state') return;
      this.#update(event.content.sha1);
      if (event.content.hasFinishedSeeding) tellSeeded(event.content, this.#view);
    });
  }

  #tell(notice: FeedNotice): void {
    const view = this.#view;
    const { type: _, ...fields } = notice;
    switch (notice.type) {
      case 'added':
        view.say([`${notice.name}  added`], { event: 'feed-added', ...fields });
        this.#startedMs.set(notice.sha1, performance.now());
        this.#update(notice.sha1);
        break;
      case 'retired': {
        const line = `${notice.name}  retired${notice.isRemoved ? ' and removed' : '; its files stay'}`;
        view.say([line, ...notice.kept.map(keptLine)], { event: 'feed-retired', ...fields });
        break;
      }
      case 'recovered':
        view.say(['The feed can be read again.'], { event: 'feed-recovered', ...fields });
        break;
      case 'problem':
        view.say([], { event: 'feed-problem', ...fields });
        view.warn(`${notice.message}; still trying`);
        break;
      case 'failed':
        view.say([], { event: 'feed-failed', ...fields });
        view.warn(`${notice.name} ${notice.message}`);
    }
  }

  #update(sha1: string): void {
    const startedMs = this.#startedMs.get(sha1);
    const content = this.#statusOf(sha1);
    if (startedMs === undefined || !content) return;
    if (hasFailed(content)) void this.#tellIfStillPaused(content);
    if (!isComplete(content)) {
      this.#view.show(this.#peer.content(sha1));
      return;
    }
    this.#startedMs.delete(sha1);
    // Thousands of complete releases would hide those that download.
    this.#view.hide(sha1);
    this.#view.watch(sha1);
    tellDone({ content: { ...content, path: pathOf(content) } }, performance.now() - startedMs, {}, this.#view);
  }

  async #tellIfStillPaused({ sha1, folder }: ContentStatus): Promise<void> {
    await sleep(PAUSE_REPORT_MS, undefined, { ref: false });
    const content = this.#statusOf(sha1);
    if (content?.folder !== folder || !hasFailed(content)) return;
    tellPaused(content, this.#view);
    this.#view.warn(`${content.name ?? sha1} is incomplete: ${content.reason}`);
  }

  #statusOf(sha1: string): ContentStatus | undefined {
    return !this.#signal.aborted && this.#peer.has(sha1) ? this.#peer.content(sha1).status : undefined;
  }
}
