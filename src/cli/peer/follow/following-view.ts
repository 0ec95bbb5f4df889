import { setTimeout as sleep } from 'node:timers/promises';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentHandle, ContentStatus, FollowerStatus } from '../../../sharing/base/peer-control.ts';
import { timedOut } from '../../../sharing/base/peer-error.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { stateInWords } from '../../../sharing/send/deliveries/delivery-summary.ts';
import { watchedTerminal } from '../../terminal/output.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { followerLines } from './follower-lines.ts';
import { FollowingReporter, type ReporterOptions } from './following-reporter.ts';

/** These problems can keep a follower from starting. An open file does so if it holds up an interrupted switch. */
const PASSING_PROBLEMS: ReadonlySet<string> = new Set(['UNMOUNTED', 'DATABASE_OPEN', 'FILE_OPEN']);
const RETRY_MS = 2_000;

/** A path that the command has announced. */
interface Shown {
  content: ContentStatus;
  followers: readonly FollowerStatus[];
}

/**
 * What `share --watch` and `get --follow` show while they run: the progress of each version, events, and followers.
 */
export class FollowingView {
  readonly #peer: LocalPeer;
  readonly #view: TransferView;
  readonly #reporter: FollowingReporter;
  /** A terminal has a table of the followers instead of a line for each change. */
  readonly #hasTable: boolean;
  /** The warnings that were printed. */
  readonly #warned = new Set<string>();
  /** By `FollowingStatus.id`. */
  readonly #shown = new Map<string, Shown>();

  constructor(peer: LocalPeer, view: TransferView, options: ReporterOptions & { readonly json: boolean }) {
    this.#peer = peer;
    this.#view = view;
    this.#reporter = new FollowingReporter(view, options);
    this.#hasTable = !options.json && watchedTerminal() !== undefined;
    peer.on((event) => event.type === 'following' && this.#update(event.content));
    peer.onFollowers(() => {
      for (const shown of this.#shown.values()) this.#updateFollowers(shown);
    });
    view.addLines((rows) => this.#lines(rows));
  }

  /** Starts to follow a path. It reports a passing problem, and waits for its end. @throws {PeerError} TIMED_OUT */
  async whenPossible(
    start: () => Promise<ContentHandle>,
    signal: AbortSignal,
    timeoutMs = Number.POSITIVE_INFINITY,
  ): Promise<ContentHandle> {
    const endMs = performance.now() + timeoutMs;
    for (let told: string | undefined; ;) {
      try {
        const download = await start();
        if (told !== undefined) this.#reporter.knowProblem(await this.#peer.status(download.sha1), told);
        return download;
      } catch (error) {
        const { code = '', message, path } = error as Error & { code?: string; path?: string };
        if (!PASSING_PROBLEMS.has(code)) throw error;
        if (message !== told) this.#reporter.tellProblem(path, { code, message });
        told = message;
        if (performance.now() >= endMs) throw timedOut(path ?? 'the download', timeoutMs, message);
        await untilAborted(sleep(RETRY_MS), signal);
      }
    }
  }

  /** Shows the path of this content from now on. */
  async add(sha1: string): Promise<void> {
    const content = await this.#peer.status(sha1);
    if (!content.following || this.#shown.has(content.following.id)) return;
    const shown = { content, followers: [] };
    this.#shown.set(content.following.id, shown);
    this.#update(content);
    this.#updateFollowers(shown);
  }

  #update(content: ContentStatus): void {
    const shown = this.#shown.get(content.following?.id ?? '');
    if (!shown) return;
    shown.content = content;
    if (this.#peer.has(content.sha1)) this.#view.show(this.#peer.content(content.sha1));
    this.#reporter.update(content);
  }

  #updateFollowers(shown: Shown): void {
    const { content } = shown;
    if (content.following?.role !== 'watch') return;
    const before = new Map(shown.followers.map((each) => [each.id, each]));
    shown.followers = this.#peer.followersOf(content.following.key);
    this.#tellOfUpgrades(shown);
    for (const { id, name, host, version, reason } of shown.followers) {
      const hasNewReason = reason !== undefined && reason !== before.get(id)?.reason;
      if (hasNewReason && !this.#hasTable) this.#view.warn(`${name} waits: ${reason}`);
      if (version === null || version === before.get(id)?.version) continue;
      const lines = this.#hasTable
        ? []
        : [`${name}${host === null ? '' : ` (${host})`} has version ${version} of ${content.name}`];
      this.#view.say(lines, { event: 'follower', path: pathOf(content), id, name, host, version });
    }
  }

  /** The delivery names the machines that it has asked. A follower that came by itself has its address as its ID. */
  #tellOfUpgrades({ content, followers }: Shown): void {
    if (this.#hasTable) return;
    for (const { id, name, host, reason } of this.#peer.deliveries.absentFollowers(content.sha1, followers)) {
      const line = `${shownName(name)} cannot follow ${content.name}: ${reason}`;
      const cameByItself = id === host;
      if (!cameByItself || this.#warned.has(line)) continue;
      this.#warned.add(line);
      this.#view.warn(line);
    }
  }

  #lines(rows: number): string[] {
    const watched = [...this.#shown.values()].filter(({ content }) => content.following?.role === 'watch');
    const each = Math.max(1, Math.floor(rows / watched.length));
    const lines = watched.flatMap(({ content: { sha1, name, following }, followers }) => {
      const absent = this.#peer.deliveries.absentFollowers(sha1, followers);
      const described = absent.map((machine) => ({ ...machine, text: stateInWords(machine) }));
      return followerLines(name ?? '', followers, following!.version, each, described);
    });
    return lines.slice(0, rows);
  }
}
