import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ContentsQuery } from '../../base/content-queries.ts';
import {
  OP_CONTENT,
  OP_FORGET,
  OP_SHARED,
  operationLength,
  SHARED_FLAGS,
  SHARED_PLACE,
  SHARED_PUBLISHED,
  SHARED_TIME,
} from '../../base/log/operations.ts';
import { type ContentsByName, MAX_PREFIX_MATCHES } from './contents-by-name.ts';
import { infoHashAt, prefix } from './database-writer.ts';
import { type IndexedBatch, visitOperations } from './visit-operations.ts';

/** A preview takes at most this many contents, peers and operations each. That is about a second of work. */
export const MAX_PREVIEW_ROWS = 200_000;

export interface Selection {
  /** Incomplete if there are more than MAX_PREVIEW_ROWS. */
  readonly sha1s: Set<string>;
  /** Contents after this sha1 may be missing; undefined if none is. */
  readonly until?: string | undefined;
}

/** Finds the contents that a preview needs for a page of the list, in the tables and in their backlog. */
export class Candidates {
  readonly #byName: ContentsByName;
  readonly #following: StatementSync;
  readonly #placeOf: StatementSync;
  readonly #atPlace: StatementSync;

  constructor(db: DatabaseSync, byName: ContentsByName) {
    this.#byName = byName;
    this.#following = db.prepare('SELECT sha1 FROM SWARM WHERE sha1 > ? ORDER BY sha1 LIMIT ?');
    this.#placeOf = db.prepare(`SELECT lower(hex(place)) AS place FROM SHARED WHERE sha1 = ? AND place IS NOT NULL`);
    this.#atPlace = db.prepare(`SELECT sha1 FROM SHARED WHERE place = ? LIMIT ${MAX_PREVIEW_ROWS + 1}`);
  }

  select({ name, after = '', limit }: ContentsQuery, unwritten: readonly IndexedBatch[]): Selection {
    const selection = name === undefined ? this.#after(after, limit, unwritten) : this.#named(name, unwritten);
    this.#addVersions(selection.sha1s, unwritten);
    return selection;
  }

  #after(after: string, limit: number, unwritten: readonly IndexedBatch[]): Selection {
    const count = limit + SPARE_CONTENTS;
    const stored = this.#following.all(after, count).map(({ sha1 }) => sha1 as string);
    const until = stored.at(count - 1);
    const lowest = after === '' ? 0 : prefix(parseInfoHash(after), 0);
    const highest = until === undefined ? Number.POSITIVE_INFINITY : prefix(parseInfoHash(until), 0);
    const sha1s = new Set(stored);
    visitOperations(unwritten, (batch, at) => {
      const hashAt = infoHashAt(batch, at);
      if (hashAt < 0 || sha1s.size > MAX_PREVIEW_ROWS) return;
      const start = prefix(batch, hashAt);
      if (start >= lowest && start <= highest) sha1s.add(formatInfoHash(batch, hashAt));
    });
    return { sha1s, until };
  }

  #named(name: string, unwritten: readonly IndexedBatch[]): Selection {
    const start = Buffer.from(name.normalize('NFD'));
    const sha1s = new Set<string>();
    let forgotten = 0;
    visitOperations(unwritten, (batch, at) => {
      if (batch[at] === OP_FORGET) forgotten++;
      if (batch[at] !== OP_CONTENT || sha1s.size > MAX_PREVIEW_ROWS) return;
      const given = batch.subarray(at + CONTENT_NAME, at + operationLength(batch, at));
      if (startsWith(given, start)) sha1s.add(formatInfoHash(batch, at + 1));
    });
    // Enough longer names to see whether too many of them remain.
    const longer = Math.min(MAX_PREFIX_MATCHES + forgotten, MAX_PREVIEW_ROWS) + 1;
    for (const sha1 of this.#byName.sha1sOf(name, MAX_PREVIEW_ROWS + 1, longer)) sha1s.add(sha1);
    return { sha1s };
  }

  /** Adds the contents from the same places, since a newer version hides an older one whatever its name is. */
  #addVersions(sha1s: Set<string>, unwritten: readonly IndexedBatch[]): void {
    if (sha1s.size > MAX_PREVIEW_ROWS) return;
    const places = new Set([...sha1s].flatMap((sha1) => this.#placeOf.all(sha1).map(({ place }) => place as string)));
    visitPublications(unwritten, (sha1, place) => {
      if (sha1s.has(sha1)) places.add(place);
    });
    if (places.size === 0) return;
    visitPublications(unwritten, (sha1, place) => {
      if (places.has(place)) sha1s.add(sha1);
    });
    for (const place of places) {
      if (sha1s.size > MAX_PREVIEW_ROWS) return;
      for (const { sha1 } of this.#atPlace.all(Buffer.from(place, 'hex'))) sha1s.add(sha1 as string);
    }
  }
}

/** The list leaves out some contents, so a page is taken from this many more. */
export const SPARE_CONTENTS = 500;
/** The offset of the name in the operation CONTENT. */
const CONTENT_NAME = 30;
const LAST_ASCII = 0x7f;

/** @param start UTF-8 in the form NFD */
function startsWith(name: Uint8Array, start: Buffer): boolean {
  for (let i = 0; i < start.length; i++) {
    if (name[i] > LAST_ASCII) return Buffer.from(name).toString().normalize('NFD').startsWith(start.toString());
    if (name[i] !== start[i]) return false;
  }
  return true;
}

function visitPublications(unwritten: readonly IndexedBatch[], visit: (sha1: string, place: string) => void): void {
  visitOperations(unwritten, (batch, at) => {
    if (batch[at] !== OP_SHARED || (batch[at + SHARED_FLAGS] & SHARED_PUBLISHED) === 0) return;
    const place = Buffer.from(batch.subarray(at + SHARED_PLACE, at + SHARED_TIME));
    visit(formatInfoHash(batch, at + 1), place.toString('hex'));
  });
}
