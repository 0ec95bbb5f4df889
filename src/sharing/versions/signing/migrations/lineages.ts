// Receivers up to release 0.6.0 let only one key update a name: that of the path which delivered it first. Senders up to
// 0.8.0 signed for them with that key, and noted which key each machine has, in one small file for each name. Such a
// machine keeps the key through its upgrade, until a delivery proves that key (`send/key-question.ts`). So these notes
// cannot be converted at opening. They are only read, and lose each machine that has moved to the key of its source.

import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../../../runtime/coded-error.ts';
import { replaceFile } from '../../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../../runtime/queue.ts';
import type { Scope } from '../../../../runtime/scope.ts';
import type { DeliveredName } from '../delivered-paths.ts';

/** The deliveries of one name that one key has signed. */
export interface Lineage {
  /** The path that the key belongs to. It need not exist any more. */
  readonly origin: string;
  /** The path of the last delivery. */
  readonly source: string;
  /** True if that was an update. */
  readonly isExact: boolean;
  /** The machines that have saved it under its own name: their identities, or their names if 0.6.0 has noted them. */
  readonly heldBy: readonly string[];
}

export interface Holder {
  /** Its identity, in hex. */
  readonly machine: string;
  readonly name: string;
}

/** No method rejects. If the disk fails, the log says so, and each path still updates its own deliveries. */
export class Lineages {
  readonly #folder: string;
  readonly #scope: Scope;
  readonly #queue = new KeyedQueue<string>();

  constructor(folder: string, scope: Scope) {
    this.#folder = folder;
    this.#scope = scope;
  }

  /** Returns the lineages of a name, the oldest first. */
  of(name: DeliveredName): Promise<readonly Lineage[]> {
    const file = this.#fileOf(name);
    return this.#queue.run(file, () => load(file)).catch((error) => this.#warn(error) ?? []);
  }

  /** Takes a machine out of the lineages of a name. */
  release(name: DeliveredName, holder: Holder): Promise<void> {
    const file = this.#fileOf(name);
    const isOther = (each: string) => each !== holder.machine && each !== holder.name;
    const rewrite = async () => {
      const before = await load(file);
      if (before.every(({ heldBy }) => heldBy.every(isOther))) return;
      const after = before.map((each) => ({ ...each, heldBy: each.heldBy.filter(isOther) }));
      await replaceFile(file, JSON.stringify(after), { isSynced: true, hasOtherWriters: true });
    };
    return this.#queue.run(file, rewrite).catch(this.#warn);
  }

  #fileOf({ name, audience }: DeliveredName): string {
    return join(this.#folder, `${hash('sha256', name)}.${audience}.1.json`);
  }

  readonly #warn = ({ message }: Error): undefined => {
    this.#scope.logger.warn(`cannot use ${this.#folder}, so an update from another folder may fail: ${message}`);
  };
}

/** Returns the lineages of other folders that a delivery continues. Only an update may follow the update of another path. */
export function continuedBy(all: readonly Lineage[], path: string, isExact: boolean): Lineage[] {
  const ofOthers = all.filter(({ origin, heldBy }) => origin !== path && heldBy.length > 0);
  return ofOthers.filter((each) => each.source === path || (each.isExact && isExact));
}

export function lineageOf({ machine, name }: Holder, all: readonly Lineage[]): Lineage | undefined {
  return all.find(({ heldBy }) => heldBy.includes(machine)) ?? all.find(({ heldBy }) => heldBy.includes(name));
}

/** @throws the system's error; Error if the file is damaged */
async function load(file: string): Promise<readonly Lineage[]> {
  const text = await readFile(file, 'utf8').catch((error) => {
    if (codeOf(error) !== 'ENOENT') throw error;
    return '[]';
  });
  const all = parseLineages(text);
  if (!all) throw new Error(`${file} is damaged`);
  return all;
}

/** Returns undefined if the text is damaged. */
function parseLineages(text: string): Lineage[] | undefined {
  const isLineage = ({ origin, source, heldBy }: Lineage) =>
    Array.isArray(heldBy) && [origin, source, ...heldBy].every((each) => typeof each === 'string');
  try {
    const all = JSON.parse(text);
    return all.every(isLineage) ? all : undefined;
  } catch {
    return undefined;
  }
}
