// Prints each new version, kept edit and problem of watched and followed paths, once.

import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, FollowingStatus, LeftOut } from '../../../sharing/base/peer-control.ts';
import { endsTheWait } from '../../../sharing/items/status/completion.ts';
import { shownPath } from '../../terminal/output.ts';
import { formatBytes, formatSaving, resultLines } from '../../terminal/table.ts';
import { keptReport } from '../view/kept-lines.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { notCopiedLines } from '../view/not-copied-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';

const MS = 1_000;

type Printer = Pick<TransferView, 'say' | 'hint' | 'warn'>;

/** What has been printed about one path. */
interface Told {
  readonly following: FollowingStatus | undefined;
  /** The message of the last problem, until it is over. */
  readonly problem: string | undefined;
  /** The version on its way, and since when. */
  readonly update: { readonly number: number; readonly sinceMs: number } | undefined;
}

export interface ReporterOptions {
  /** Returns further fields for the event of a published version. */
  readonly published?: (content: ContentStatus) => object;
  /** True if the command itself fails with problems that end the wait for a download. */
  readonly isAwaited?: boolean;
}

export class FollowingReporter {
  readonly #view: Printer;
  readonly #options: ReporterOptions;
  /** By `FollowingStatus.id`. */
  readonly #told = new Map<string, Told>();

  constructor(view: Printer, options: ReporterOptions = {}) {
    this.#view = view;
    this.#options = options;
  }

  /** Marks this status as printed, so that only later changes appear. */
  know({ following }: ContentStatus): void {
    if (following) this.#told.set(following.id, { following, problem: following.problem?.message, update: undefined });
  }

  /** Records a problem that was printed before the path had a status. */
  knowProblem({ following }: ContentStatus, problem: string): void {
    if (following) this.#told.set(following.id, { following: undefined, problem, update: undefined });
  }

  tellProblem(path: string | undefined, problem: NonNullable<FollowingStatus['problem']>): void {
    this.#view.say([], { event: 'problem', path, ...problem });
    this.#view.warn(problem.message);
  }

  /** Prints what has changed since the last status of this path. */
  update(content: ContentStatus): void {
    const { following, sha1 } = content;
    if (following?.sha1 !== sha1) return;
    const { id, role, version, newest, state } = following;
    const { following: before, problem: told, update: former } = this.#told.get(id) ?? {};
    const path = pathOf(content);
    let update = former;
    if (state === 'updating' && newest !== null && newest !== update?.number && content.state !== 'seeding') {
      update = { number: newest, sinceMs: performance.now() };
      this.#view.say([], { event: 'updating', id: content.id, path, version: newest, sha1 });
    }
    const problem = this.#tellProblem(content, following, told);
    this.#tellKept(content, following, before);
    if (version !== null && version !== before?.version) {
      if (role === 'watch') this.#tellPublished(content, following);
      else this.#tellUpdated(content, following, update?.sinceMs);
    }
    this.#tellLeftOut(path, following, before);
    this.#told.set(id, { following, problem, update });
  }

  #tellPublished(content: ContentStatus, { version, key }: FollowingStatus): void {
    const { sha1, name, size } = content;
    const path = pathOf(content);
    const event = {
      event: 'published',
      id: content.id,
      path,
      name,
      version,
      sha1,
      size,
      key,
      ...this.#options.published?.(content),
    };
    this.#view.say(resultLines(shownPath(path), `${formatBytes(size)}  published version ${version}`), event);
  }

  #tellUpdated(content: ContentStatus, { version, key }: FollowingStatus, sinceMs = performance.now()): void {
    const { sha1, name, bytesDone: bytes, downloaded: fetched, isManifestMissing, notCopied, lacks } = content;
    const path = pathOf(content);
    if (isManifestMissing) this.#view.warn(missingManifest(shownPath(path)));
    for (const line of notCopiedLines(shownPath(path), content)) this.#view.warn(line);
    const seconds = Math.round(performance.now() - sinceMs) / MS;
    const saved = content.downloadSaved;
    const amounts = [`downloaded ${formatBytes(fetched)}`, formatSaving(fetched, saved)].filter(Boolean);
    const cost = fetched === 0 ? '' : `; ${amounts.join(', ')}`;
    const event = {
      event: 'updated',
      id: content.id,
      path,
      name,
      version,
      sha1,
      bytes,
      fetched,
      saved,
      seconds,
      key,
      isManifestMissing,
      notCopied,
      lacks,
    };
    this.#view.say(resultLines(shownPath(path), `${formatBytes(bytes)}  has version ${version}${cost}`), event);
  }

  #tellKept(content: ContentStatus, { kept }: FollowingStatus, before: FollowingStatus | undefined): void {
    const known = new Set(before?.kept.map(({ keptAs }) => keptAs));
    if (kept.every(({ keptAs }) => known.has(keptAs))) return;
    // The status of the path lists only the last ones.
    for (const file of [...(content.update?.kept ?? []), ...kept]) {
      if (known.has(file.keptAs)) continue;
      known.add(file.keptAs);
      const { line, event } = keptReport(file);
      this.#view.say([line], event);
    }
  }

  /** @returns the message that holds from now on */
  #tellProblem(content: ContentStatus, now: FollowingStatus, told: string | undefined): string | undefined {
    const { problem, state } = now;
    const path = pathOf(content);
    // Another attempt is no recovery yet.
    if (problem?.message === told || state === 'paused' || (!problem && state === 'updating')) return told;
    if (!problem) this.#view.say([`${shownPath(path)}  the problem is over`], { event: 'recovered', path });
    else if (!(this.#options.isAwaited && endsTheWait(now))) this.tellProblem(path, problem);
    return problem?.message;
  }

  /** The command has named those of the first version. */
  #tellLeftOut(path: string, { leftOut }: FollowingStatus, before: FollowingStatus | undefined): void {
    const known = new Set(before?.leftOut.map((each) => each.path));
    const added = before ? leftOut.filter((each) => !known.has(each.path)) : [];
    if (added.length > 0) tellLeftOut(path, { skipped: [], leftOut: added as LeftOut[] }, this.#view);
  }
}
