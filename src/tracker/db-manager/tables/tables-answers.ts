import { setTimeout as pause } from 'node:timers/promises';
import { openSqliteReader } from '../../../runtime/files/sqlite-file.ts';
import type { ContentsQuery, PeersQuery } from '../../base/content-queries.ts';
import type { PrivateQuestion } from '../users/private-api.ts';
import { PrivateReader } from '../users/private-reader.ts';
import { ContentsReader } from './contents-reader.ts';
import type { TrackerDatabase } from './database.ts';
import type { DatabaseFollower } from './database-follower.ts';
import type { TablesProgress, TablesQuestion } from './database-messages.ts';
import { OperatorChanges } from './operator-changes.ts';
import { isCheapToWrite } from './pace.ts';
import { openPreview } from './preview.ts';
import { TABLES_FORMAT } from './schema.ts';

/** Answers questions on the database thread. It has large tables written only if there is no other way to a current answer. */
export class TablesAnswers {
  readonly #db: TrackerDatabase;
  readonly #follower: DatabaseFollower;
  readonly #progress: TablesProgress;
  readonly #seenChanges = new OperatorChanges();
  #contentsReader: ContentsReader | undefined;
  #privateReader: PrivateReader | undefined;
  /** Until when a transaction goes before previews; `performance.now()`. */
  #restUntil = 0;

  constructor(db: TrackerDatabase, follower: DatabaseFollower, progress: TablesProgress) {
    this.#db = db;
    this.#follower = follower;
    this.#progress = progress;
  }

  /** Calls a method of ContentsReader. The answer includes entry `index`. */
  async ask(index: bigint, question: TablesQuestion, parameters: readonly unknown[]): Promise<unknown> {
    await this.#reach(index);
    // However many clients ask, a transaction gets half of the time.
    while (this.#db.isWriting && performance.now() < this.#restUntil) await pause(this.#restUntil - performance.now());
    const preview = this.#db.appliedIndex < index ? this.#timed(() => this.#preview(question, parameters)) : undefined;
    if (preview === undefined)
      await this.#flush(question === 'admission' ? min(index, this.#changes.admissionIndex) : index);
    this.#notePrivacy();
    return preview ? preview.answer : Reflect.apply(this.#reader[question], this.#reader, parameters);
  }

  /** The same for PrivateReader. @param isStale whether the answer may lack announces */
  async askPrivate(
    index: bigint,
    question: PrivateQuestion,
    parameters: readonly unknown[],
    isStale: boolean,
  ): Promise<unknown> {
    await this.#reach(index);
    await this.#flush(isStale || question === 'site' ? min(index, this.#changes.siteIndex) : index);
    this.#privateReader ??= new PrivateReader(openSqliteReader(this.#db.path, TABLES_FORMAT));
    return Reflect.apply(this.#privateReader[question], this.#privateReader, parameters);
  }

  close(): void {
    this.#contentsReader?.close();
    this.#privateReader?.close();
  }

  get #reader(): ContentsReader {
    this.#contentsReader ??= ContentsReader.open(this.#db.path, Number);
    return this.#contentsReader;
  }

  get #changes(): OperatorChanges {
    this.#seenChanges.update(this.#follower.unwritten ?? []);
    return this.#seenChanges;
  }

  /** Waits until entry `index` is in the tables or in their backlog. */
  async #reach(index: bigint): Promise<void> {
    this.#follower.noteReader();
    await new Promise<void>((resolve) => this.#follower.whenDelivered(index, resolve));
    if (isCheapToWrite(this.#db.bytes))
      await new Promise<void>((resolve) => this.#follower.flushUnlessLocked(index, resolve));
    if (this.#follower.unwritten === undefined) await this.#flush(index);
  }

  #flush(index: bigint): Promise<bigint> {
    return new Promise((resolve) => this.#follower.flush(index, resolve));
  }

  #timed<Result>(work: () => Result): Result {
    const beganAt = performance.now();
    try {
      return work();
    } finally {
      const now = performance.now();
      this.#restUntil = now + (now - beganAt);
    }
  }

  /** Returns undefined if no preview can answer. */
  #preview(question: TablesQuestion, parameters: readonly unknown[]): { answer: unknown } | undefined {
    const { unwritten, deliveredIndex } = this.#follower;
    if (unwritten === undefined) return undefined;
    const read = <Answer>(sha1s: Iterable<string>, ask: (reader: ContentsReader) => Answer) => {
      const reader = openPreview(this.#db.path, new Set(sha1s), unwritten, deliveredIndex);
      try {
        return reader && { answer: ask(reader) };
      } finally {
        reader?.close();
      }
    };
    switch (question) {
      case 'admission':
        return undefined;
      case 'content': {
        const [sha1, query] = parameters as [string, PeersQuery];
        return read([sha1], (reader) => reader.content(sha1, query));
      }
      case 'contentsOf': {
        const [sha1s] = parameters as [string[]];
        if (sha1s.length === 0) return { answer: { contents: [], appliedIndex: deliveredIndex } };
        return read(sha1s, (reader) => reader.contentsOf(sha1s));
      }
      case 'contents': {
        const [query] = parameters as [ContentsQuery];
        const { sha1s, until } = this.#reader.candidates(query, unwritten);
        const preview = read(sha1s, (reader) => reader.contents(query));
        const last = preview?.answer.next;
        return until === undefined || (last && last <= until) ? preview : undefined;
      }
    }
  }

  #notePrivacy(): void {
    const { appliedIndex } = this.#db;
    const { siteIndex, isPrivate } = this.#changes;
    if (isPrivate && siteIndex > appliedIndex) this.#progress.privateIndex = siteIndex;
    else this.#progress.privateIndex = this.#reader.isPrivate() ? appliedIndex : 0n;
  }
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}
