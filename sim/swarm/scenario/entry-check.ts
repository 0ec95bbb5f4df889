// A path has at most one entry, which keeps its ID until the user removes it. This check reads a peer's list whenever
// the peer reports news or ends a command, and remembers the IDs across restarts.

import { Violation } from '../world/world.ts';
import type { Program, Row } from './program.ts';

interface Sighting {
  readonly isUrl: boolean;
  /** True if its path had files before it had a byte. A first update is then refused if one of them differs. */
  readonly foundFiles: boolean;
  readonly path: string;
  readonly sha1: string;
  /** A new entry is listed before it is stored, so a restart may lose it. One that was complete must survive. */
  readonly wasComplete: boolean;
}

/** Returns undefined while the peer does not know the name. */
export function pathOf({ folder, savedAs }: Row): string | undefined {
  return savedAs === null ? undefined : `${folder}/${savedAs}`;
}

export function rowsAt({ contents }: Program, path: string): Row[] {
  return contents.filter((row) => pathOf(row) === path);
}

/** Returns the row that shows a path, with the ID of that path. Equal shared paths have one row. */
export function entryAt(program: Program, path: string): Row | undefined {
  for (const row of program.contents) {
    const id = pathOf(row) === path ? row.id : row.copies?.find((copy) => copy.path === path)?.id;
    if (id) return { ...row, id };
  }
  return undefined;
}

/**
 * A peer lists each sha1 once, so a path that was moved away may leave the list when another one has its bytes. A path
 * among the `copies` of a row counts as listed.
 */
export class EntryCheck {
  readonly #program: Program;
  /** By the IDs. */
  readonly #seen = new Map<string, Sighting>();
  /** The rows whose removal is under way. */
  readonly #removals = new Set<Row>();
  /** The IDs that may be missing from the list. See `displaces`. */
  readonly #displaced = new Set<string>();
  #run = 0;

  constructor(program: Program) {
    this.#program = program;
    program.listChanged.on(() => this.check());
    program.activity.on((line) => this.#noteDisplaced(line));
  }

  /** The path of an entry that has vanished by itself. An update may hide one for a moment, so ask at rest. */
  get lost(): string | undefined {
    const listed = new Set(this.#program.contents.flatMap(idsOf));
    for (const [id, { path, wasComplete }] of this.#seen) {
      if (wasComplete && !listed.has(id) && !this.#displaced.has(id)) return path;
    }
    return undefined;
  }

  /** Runs a command after which the entry of this row may be gone. */
  async removing(row: Row, command: () => Promise<unknown>): Promise<void> {
    this.check();
    // A removal by sha1 includes the copies, and one of them may have taken over since the user looked.
    const rows = [row, ...this.#program.contents.filter(({ sha1 }) => sha1 === row.sha1)];
    for (const each of rows) this.#removals.add(each);
    for (const id of rows.flatMap(idsOf)) this.#seen.delete(id);
    await command().finally(() => {
      for (const each of rows) this.#removals.delete(each);
    });
  }

  /** Ends the run if it finds a fault. */
  check(): void {
    if (this.#program.state !== 'running') return;
    const { contents, starts } = this.#program;
    if (starts !== this.#run) this.#forgetUnstored(contents);
    this.#run = starts;
    const rows = contents.filter((row) => pathOf(row) && !this.#removals.values().some(({ id }) => id === row.id));
    for (const row of rows) this.#remember(row);
    this.#forgetEnded(contents);
    for (const row of rows) this.#checkRow(row, rows);
  }

  #remember(row: Row): void {
    const { id, sha1, state } = row;
    const wasComplete = state === 'seeding' || this.#seen.get(id)?.wasComplete === true;
    for (const [other, sighting] of this.#seen) if (displaces(row, sighting)) this.#displaced.add(other);
    this.#displaceMoved(row);
    this.#displaced.delete(id);
    const path = pathOf(row)!;
    const foundFiles = this.#seen.get(id)?.foundFiles ?? (row.bytesDone === 0 && this.#exists(path));
    this.#seen.set(id, { path, sha1, wasComplete, foundFiles, isUrl: row.web !== undefined });
  }

  /** A kill can come between the end of a numbered copy and the row that `displaces` it. Only the warning shows that. */
  #noteDisplaced(line: string): void {
    for (const [id, { path }] of this.#seen) {
      if (line.includes(`${path} has left the list`) && / \(\d+\)$/.test(path)) this.#displaced.add(id);
    }
  }

  /** A path that the user has moved or deleted gives up its sha1 for another one. */
  #displaceMoved(row: Row): void {
    for (const [id, { isUrl, sha1, path }] of this.#seen) {
      const isAlike = isUrl ? row.web !== undefined : row.sha1 === sha1;
      if (isAlike && id !== row.id && !this.#exists(path)) this.#displaced.add(id);
    }
  }

  #exists(path: string): boolean {
    return this.#program.machine.disk.find(path) !== undefined;
  }

  /** The path of a refused or displaced entry may get a new one. */
  #forgetEnded(rows: readonly Row[]): void {
    const listed = new Set(rows.flatMap(idsOf));
    for (const [id, { path, foundFiles, wasComplete }] of this.#seen) {
      const isRefused = foundFiles && !wasComplete;
      const isGone = this.#displaced.has(id) && !this.#exists(path);
      if (!listed.has(id) && (isRefused || isGone)) this.#seen.delete(id);
    }
  }

  #forgetUnstored(rows: readonly Row[]): void {
    const listed = new Set(rows.map(pathOf));
    for (const [id, { path, wasComplete }] of this.#seen) if (!wasComplete && !listed.has(path)) this.#seen.delete(id);
  }

  #checkRow(row: Row, rows: readonly Row[]): void {
    const shown = `${pathOf(row)} as ${row.id.slice(0, 8)}`;
    for (const [id, { path }] of this.#seen) {
      if ((id === row.id) === (path === pathOf(row))) continue;
      const other = `${path} as ${id.slice(0, 8)}`;
      if (rows.some((each) => each.id === id)) this.#fail('two-entries', `lists ${shown}, and ${other}`);
      else this.#fail('changed-id', `lists ${shown}, but has listed ${other}`);
    }
  }

  #fail(check: string, message: string): void {
    const { world, name } = this.#program.machine;
    world.fail(new Violation(check, `${name} ${message}`));
  }
}

function idsOf({ id, copies = [] }: Row): string[] {
  return [id, ...copies.map((copy) => copy.id)];
}

/** A peer lists each sha1 once, so a numbered copy gives way when its sender delivers the bytes under their own name. */
function displaces(row: Row, { sha1, path }: Sighting): boolean {
  return row.sha1 === sha1 && path.startsWith(`${pathOf(row)} (`);
}
