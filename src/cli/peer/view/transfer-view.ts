// Shows what a peer is doing: live progress lines on a terminal, one JSON line per second for programs, and only
// permanent lines in a file or pipe.

import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import type { ContentNotice, LocalContent } from '../../../sharing/items/local-content.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { hasFailed } from '../../../sharing/items/status/completion.ts';
import type { Activity } from '../../../sharing/items/status/content-status.ts';
import { LiveView } from '../../terminal/live-view.ts';
import { printError, printJson, printLine, watchedTerminal } from '../../terminal/output.ts';
import { DEFAULT_COLUMNS } from '../../terminal/table.ts';
import { renamedLines, warningOf } from './peer-warning.ts';
import { StallReporter } from './stall-reporter.ts';
import { takenReport } from './taken-lines.ts';
import { averageRate, type Transfer, transferLines } from './transfer-lines.ts';

const DRAW_MS = 500;
const REPORT_MS = 1_000;
/** Maximum number of reports per content: an attacker can appear as many peers. */
const MAX_FAULTS_TOLD = 10;
/** Trackers may give a different reason each time. */
const MAX_REFUSALS_TOLD = 5;
const DEFAULT_ROWS = 24;
/** With fewer rows left, additional lines are not worth showing. */
const LEAST_MORE_ROWS = 3;

/** A file or folder that is being hashed, for the view. */
export interface HashingRow {
  found(files: number): void;
  progress(done: number, total: number): void;
  end(): void;
}

export class TransferView {
  readonly stalls = new StallReporter(this, true);
  readonly #json: boolean;
  readonly #to: NodeJS.WriteStream;
  readonly #terminal: ReturnType<typeof watchedTerminal>;
  #live: LiveView | undefined;
  readonly #rows = new Set<() => Transfer>();
  /** By sha1. */
  readonly #contents = new Map<string, LocalContent>();
  readonly #rowOf = new Map<LocalContent, () => Transfer>();
  /** The unfinished files from URLs, by their IDs. */
  readonly #files = new Map<string, ContentStatus>();
  /** The sha1s of the contents that must stay shared. */
  readonly #watched = new Map<string, () => boolean>();
  readonly #more: ((rows: number) => readonly string[])[] = [];
  /** The last `sharing` report of each content. */
  readonly #reported = new Map<string, string>();
  readonly #timer: NodeJS.Timeout | undefined;
  #hasNoTracker = false;

  /**
   * @param to `stderr` if the standard output carries data. No progress is drawn then: it would erase what the reader
   * prints
   */
  constructor(json: boolean, to: 'stdout' | 'stderr' = 'stdout') {
    this.#json = json;
    this.#to = process[to];
    this.#terminal = json || to === 'stderr' ? undefined : watchedTerminal();
    this.#live = this.#terminal && new LiveView(this.#terminal);
    if (this.#live) this.#timer = setInterval(() => this.#draw(), DRAW_MS);
    else if (json) this.#timer = setInterval(() => this.#report(), REPORT_MS);
  }

  /** Reports outages and warnings of trackers, and changes of the cluster and of the network. */
  follow(peer: LocalPeer): void {
    peer.on((event) => {
      this.stalls.onEvent(event);
      if (event.type === 'state' && hasFailed(event.content)) this.#tellUnshared(event.content);
      const report = event.type === 'taken' && takenReport(event.content);
      if (report) this.say([report.line], report.event);
    });
    peer.onNotice((event) => {
      const warning = warningOf(event);
      if (warning) {
        if (this.#json) printJson(warning.json);
        this.warn(warning.text);
      }
      if (event.type === 'moved') {
        const { addresses } = event;
        this.say([`This machine has a new address: ${addresses.join(', ')}. The trackers are told.`], {
          event: 'moved',
          addresses,
        });
        return;
      }
      if (event.type !== 'tracker lost' && event.type !== 'tracker found') return;
      const { type, tracker } = event;
      this.#hasNoTracker = type === 'tracker lost';
      const at = formatEndpoint(tracker);
      if (this.#json) printJson({ event: type === 'tracker lost' ? 'tracker-lost' : 'tracker-found', tracker: at });
      else if (type === 'tracker found') this.say([`The tracker at ${at} answers, and is told what is here.`], {});
      else
        this.warn(
          `the tracker at ${at} no longer answers; until one does, peers that need a tracker find nothing here`,
        );
    });
  }

  hashing(name: string): HashingRow {
    let startedMs = performance.now();
    let filesFound: number | undefined;
    let done = 0;
    let total = 0;
    const row = () => {
      const downSpeed = averageRate(done, performance.now() - startedMs);
      return { ...NOTHING, name, state: 'hashing', filesFound, done, total, downSpeed } as const;
    };
    this.#rows.add(row);
    return {
      found: (files) => {
        filesFound = files;
        // The scan must not count in the speed of the hashing.
        startedMs = performance.now();
      },
      progress: (...now) => {
        [done, total] = now;
      },
      end: () => this.#rows.delete(row),
    };
  }

  show(content: LocalContent): void {
    const { sha1 } = content.status;
    this.#forgetRemoved();
    if (this.#contents.has(sha1)) return;
    const row = () => transferOf(content);
    this.#contents.set(sha1, content);
    this.#rowOf.set(content, row);
    this.#rows.add(row);
    const faults = new Set<string>();
    const refusals = new Set<string>();
    content.onNotice((notice) => {
      if (notice.type === 'renamed') this.#tellRenamed(sha1, notice);
      if (notice.type === 'web seed') this.#tellWebSeed(content.status, notice);
      if (notice.type === 'refused' && !refusals.has(notice.message) && refusals.size < MAX_REFUSALS_TOLD) {
        refusals.add(notice.message);
        this.#tellRefusal(content.status, notice.message);
      }
      if (notice.type !== 'fault') return;
      const faultKey = `${notice.peer} ${notice.isBanned}`;
      if (faults.has(faultKey) || faults.size >= MAX_FAULTS_TOLD) return;
      faults.add(faultKey);
      this.#tellFault(content.status, notice);
    });
  }

  /** Shows the latest status of a file from a URL, until it is complete or has stopped. */
  showFile(status: ContentStatus): void {
    if (status.web!.step === null) this.#files.delete(status.web!.id);
    else this.#files.set(status.web!.id, status);
  }

  /** A newer version replaces a content. */
  #forgetRemoved(): void {
    for (const [sha1, content] of this.#contents) if (content.isRemoved) this.hide(sha1);
  }

  hide(sha1: string): void {
    const content = this.#contents.get(sha1);
    if (!content) return;
    this.#rows.delete(this.#rowOf.get(content)!);
    this.#rowOf.delete(content);
    this.#contents.delete(sha1);
    this.#reported.delete(sha1);
  }

  /** Warns when the peer stops sharing a content because something is wrong with its files. */
  watch(sha1: string, isFinal = () => true): void {
    this.#watched.set(sha1, isFinal);
  }

  #tellUnshared({ id, sha1, name, reason, following, sentBy }: ContentStatus): void {
    if (!this.#watched.get(sha1)?.() || following) return;
    if (this.#json) printJson({ event: 'paused', id, sha1, reason });
    this.warn(
      `${name ?? sha1} is no longer ${sentBy === undefined ? 'shared' : 'sent'}: ${reason}; then run this command again`,
    );
  }

  #tellRenamed(sha1: string, { files }: ContentNotice & { type: 'renamed' }): void {
    this.warn(...renamedLines(files));
    for (const file of files) this.say([], { event: 'renamed', sha1, ...file });
  }

  #tellRefusal({ sha1, name }: ContentStatus, message: string): void {
    if (this.#json) printJson({ event: 'refused', sha1, message });
    this.warn(`${name ?? sha1}: ${message}`);
  }

  #tellWebSeed({ sha1, name }: ContentStatus, { url, message, files }: ContentNotice & { type: 'web seed' }): void {
    if (this.#json) printJson({ event: 'web-seed', sha1, url, message, files });
    this.warn(`${name ?? sha1}: ${message}`);
  }

  #tellFault({ sha1, name }: ContentStatus, { peer, pieces, isBanned }: ContentNotice & { type: 'fault' }): void {
    if (this.#json) printJson({ event: 'wrong', sha1, peer, pieces, banned: isBanned });
    const what = pieces === 1 ? 'a wrong piece' : `${pieces} wrong pieces`;
    const then = isBanned ? 'using it only if no other peer has the missing data' : 'downloading it again';
    this.warn(`${name ?? sha1}: ${peer} sent ${what}; ${then}`);
  }

  /** Shows more lines below the transfers. @param lines receives the number of rows that are left */
  addLines(lines: (rows: number) => readonly string[]): void {
    this.#more.push(lines);
  }

  /** Prints permanent lines, or one JSON object for programs. */
  say(lines: readonly string[], json: object): void {
    if (this.#json) printJson(json);
    else for (const line of lines) this.#live ? this.#live.print(line) : printLine(line, this.#to);
  }

  /** Prints what the user can do next; nothing for programs. */
  hint(line: string): void {
    if (this.#json) return;
    if (this.#live) this.#live.print(line);
    else printLine(line, this.#to);
  }

  /** Lets `print` write a picture above the progress lines; nothing for programs. */
  picture(print: () => void): void {
    if (this.#json) return;
    this.#live?.show([]);
    print();
  }

  /** Prints a warning on stderr. @param more further lines */
  warn(message: string, ...more: readonly string[]): void {
    this.#live?.show([]);
    printError(`swarmkeeper: ${message}`);
    for (const line of more) printError(line);
  }

  get isDrawing(): boolean {
    return this.#live !== undefined;
  }

  /** Prints only permanent lines from now on. Drawing would erase a log in the same terminal. */
  stopDrawing(): void {
    if (this.#live) this.close();
    this.#live = undefined;
  }

  /** Removes the progress lines. */
  close(): void {
    clearInterval(this.#timer);
    this.#live?.show([]);
  }

  #draw(): void {
    this.#forgetRemoved();
    const { columns, rows } = this.#terminal ?? {};
    const transfers = [...[...this.#rows].map((row) => row()), ...this.#files.values().map(fileTransferOf)];
    const last = this.#hasNoTracker ? ['no tracker answers'] : [];
    // The cursor needs the last row of the screen.
    let room = (rows || DEFAULT_ROWS) - 1 - last.length;
    const lines = transferLines(transfers, columns || DEFAULT_COLUMNS, room);
    for (const more of this.#more) {
      room -= lines.length;
      if (room > LEAST_MORE_ROWS) lines.push('', ...more(room - 1));
    }
    this.#live?.show([...lines, ...last]);
  }

  #report(): void {
    this.#forgetRemoved();
    for (const {
      id,
      sha1,
      state,
      bytesDone: bytes,
      size,
      downSpeed: bytesPerSecond,
      stall,
      peers,
      web,
    } of this.#files.values()) {
      const event = state === 'checking' ? 'checking' : 'progress';
      printJson({ event, id, sha1, bytes, size, bytesPerSecond, stall, peers, step: web!.step, fetcher: web!.fetcher });
    }
    for (const [sha1, content] of this.#contents) {
      const transfer = transferOf(content);
      const { id } = transfer;
      const { state, done, total, downSpeed, peers, webSeeds } = transfer;
      const kinds = { utpPeers: transfer.utpPeers, encryptedPeers: transfer.encryptedPeers };
      if (state === 'seeding') this.#reportSharing(id, sha1, transfer, kinds);
      if (state !== 'downloading' && state !== 'checking') continue;
      printJson({
        event: state === 'downloading' ? 'progress' : 'checking',
        id,
        sha1,
        bytes: done,
        size: total,
        bytesPerSecond: Math.round(downSpeed),
        stall: transfer.stall,
        ...(state === 'downloading' ? { peers, ...kinds, ...(webSeeds ? { webSeeds } : {}) } : {}),
      });
    }
  }

  /** Reports once per second while data is being sent, and once more when sending stops. */
  #reportSharing(id: string | undefined, sha1: string, { sent, upSpeed, peers }: Transfer, kinds: PeerKinds): void {
    const bytesPerSecond = Math.round(upSpeed);
    const line = JSON.stringify([sent, bytesPerSecond, peers]);
    if (sent === 0 || this.#reported.get(sha1) === line) return;
    this.#reported.set(sha1, line);
    printJson({ event: 'sharing', id, sha1, sent, bytesPerSecond, peers, ...kinds });
  }
}

type PeerKinds = Pick<Activity, 'utpPeers' | 'encryptedPeers'>;

const NOTHING = { reason: undefined, done: 0, total: 0, downSpeed: 0, upSpeed: 0, sent: 0, peers: 0 } as const;

function fileTransferOf({ name, state, stall, size, bytesDone: done, downSpeed, peers, web }: ContentStatus): Transfer {
  return { ...NOTHING, name: name!, state, stall, done, total: size ?? 0, downSpeed, peers, web };
}

function transferOf({ status, activity }: LocalContent): Transfer & PeerKinds & Pick<ContentStatus, 'id'> {
  const { sha1, name, state, reason, uploaded: sent, peers, isPrivate, stall } = status;
  const webSeeds = status.webSeeds?.filter((each) => each.state === 'active').length ?? 0;
  return {
    ...activity,
    id: status.id,
    name: name ?? sha1,
    state,
    reason: reason ?? undefined,
    sent,
    peers,
    webSeeds,
    isPrivate,
    stall,
  };
}
