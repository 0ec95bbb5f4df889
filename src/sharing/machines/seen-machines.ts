// The file behind the table of machines. All commands of a user share it, so that each misses the machines that are off.

import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { deriveKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { orNothing } from '../../peer/disk/system-errors.ts';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import type { Environment } from '../../runtime/scope.ts';
import { absentOf, type Likeness } from './machine-ids.ts';
import { TOKEN_BYTES } from './machine-messages.ts';
import { MAX_TEXT_BYTES } from './message-fields.ts';
import { answersTo, hasSameLabels, isSameAddress, type Named, sentAs } from './targets.ts';

/** Beyond this, the machines without a label that were seen longest ago are dropped. One with a label never is. */
export const MAX_UNLABELLED = 1_000;
const MAX_FORGOTTEN = 4_096;
const VERSION = 1;

/** A machine that could be sent to. */
export interface SeenMachine extends Named, Likeness {
  /** HOST of the tracker at that time, if the machine was in another network than this one. */
  readonly tracker?: string | undefined;
  /** Unix time in milliseconds. */
  readonly seenAt: number;
}

interface Line extends SeenMachine {
  readonly circle: string;
}

interface Stored {
  readonly machines: readonly Line[];
  /** The identities of the machines that the user has forgotten, so that open deliveries stop waiting for them. */
  readonly forgotten: readonly string[];
}

const EMPTY: Stored = { machines: [], forgotten: [] };

class DamagedMachinesError extends CodedError<'DAMAGED_MACHINES'> {
  override readonly name = 'DamagedMachinesError';

  constructor(path: string) {
    const advice = 'restore it, or delete it and run `swarmkeeper machines` while all machines are on';
    super('DAMAGED_MACHINES', `${path} is damaged, so machines that are off would not be missed; ${advice}`);
  }
}

/**
 * The machines that answered in earlier runs, in a file that all commands of a user share. A machine counts until the
 * user forgets it.
 */
export class SeenMachines {
  readonly #path: string;
  readonly #circle: string;
  readonly #environment: Environment;
  #hasWarned = false;

  /** @param circle stands for the group and the key; machines of other circles are kept, but not returned */
  constructor(path: string, circle: string, environment: Environment) {
    this.#environment = environment;
    this.#path = path;
    this.#circle = circle;
  }

  /** Returns the machines that are missed if they do not answer. */
  read(): SeenMachine[] {
    return (this.#load() ?? EMPTY).machines.filter(({ circle }) => circle === this.#circle);
  }

  /** @throws {DamagedMachinesError} */
  requireUndamaged(): void {
    const text = orNothing(() => readFileSync(this.#path, 'utf8'));
    if (text !== undefined) this.#parse(text);
  }

  /** Returns the identities of the machines that the user has forgotten, and that have not answered since. */
  readForgotten(): Set<string> {
    return new Set(this.#load()?.forgotten);
  }

  /** Adds the machines, in place of their earlier lines. @returns false after a failure, which is only logged */
  add(present: readonly SeenMachine[]): boolean {
    const stored = this.#load();
    if (stored === undefined) return false;
    const lines = stored.machines;
    const circle = this.#circle;
    const own = lines.filter((each) => each.circle === circle);
    const latest = oneLoginEach([...present.map((each) => ({ ...each, circle })), ...absentOf(own, present)]);
    return this.#tryToWrite({ ...stored, machines: [...latest, ...lines.filter((each) => each.circle !== circle)] });
  }

  /** Removes the former address of a machine, unless fewer than `least` of its clones would remain. */
  moved({ machine, host }: SeenMachine, least: number): void {
    const { machines: lines, forgotten } = this.#load() ?? EMPTY;
    const alike = lines.filter((each) => each.circle === this.#circle && each.machine === machine);
    const former = alike.find((each) => each.host === host);
    if (former && alike.length > least)
      this.#tryToWrite({ machines: lines.filter((each) => each !== former), forgotten });
  }

  #tryToWrite(stored: Stored): boolean {
    try {
      this.#write(stored);
      return true;
    } catch (error) {
      this.#environment.logger.debug(`cannot save the machines that were seen: ${error}`);
      return false;
    }
  }

  /**
   * Forgets the machines that a target includes, in all circles.
   * @returns their names
   * @throws {DamagedMachinesError}; the system's error
   */
  forget(target: string): string[] {
    const isMeant = (each: Line) => answersTo(each, sentAs(target)) || isSameAddress(each.host, target);
    return this.#forget((lines) => lines.filter(isMeant)).map(({ name }) => name);
  }

  /** Forgets one machine of this circle, and none of its namesakes. @throws the system's error */
  forgetOne({ machine, host }: Likeness): void {
    const isMeant = (each: Line) => each.circle === this.#circle && each.machine === machine && each.host === host;
    this.#forget((lines) => lines.filter(isMeant).slice(0, 1));
  }

  /** The names and labels that `forget` takes. */
  get names(): string[] {
    return (this.#load() ?? EMPTY).machines.flatMap(({ name, labels }) => [name, ...labels]);
  }

  #forget(choose: (lines: readonly Line[]) => Line[]): Line[] {
    this.requireUndamaged();
    const stored = this.#load() ?? EMPTY;
    const chosen = choose(stored.machines);
    if (chosen.length === 0) return [];
    const machines = stored.machines.filter((each) => !chosen.includes(each));
    this.#write({ machines, forgotten: [...stored.forgotten, ...chosen.map(({ machine }) => machine)] });
    return chosen;
  }

  /** Returns undefined if the file must not be replaced: it is damaged, a newer release wrote it, or it cannot be read now. */
  #load(): Stored | undefined {
    try {
      return this.#parse(readFileSync(this.#path, 'utf8'));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return EMPTY;
      if (!this.#hasWarned)
        this.#environment.logger.warn(`cannot read ${this.#path}, so machines that are off are not missed: ${error}`);
      this.#hasWarned = true;
      return undefined;
    }
  }

  /** Returns undefined if a newer release wrote it. @throws {DamagedMachinesError} */
  #parse(text: string): Stored | undefined {
    const { version, machines, forgotten = [] } = orNothing(() => JSON.parse(text)) ?? {};
    if (version > VERSION) return undefined;
    if (isListOf(machines, isLine) && isListOf(forgotten, isText)) return { machines, forgotten };
    throw new DamagedMachinesError(this.#path);
  }

  #write(stored: Stored): void {
    const latestFirst = stored.machines.toSorted((a, b) => b.seenAt - a.seenAt);
    const dropped = new Set(latestFirst.filter(({ labels }) => labels.length === 0).slice(MAX_UNLABELLED));
    const machines = latestFirst.filter((each) => !dropped.has(each));
    const kept = new Set(machines.map(({ machine }) => machine));
    const forgotten = [...new Set(stored.forgotten).difference(kept)].slice(-MAX_FORGOTTEN);
    makeFolder(dirname(this.#path), PRIVATE_FOLDER);
    const text = JSON.stringify({ version: VERSION, machines, forgotten });
    // It is synced, because a delivery after a power cut would otherwise miss no machine.
    replaceFileSync(this.#path, text, { hasOtherWriters: true });
  }
}

/** Returns a text that stands for the group and the key, and does not reveal the key. */
export function circleOf(group: PeerEndpoint, key: MemberKey | null): string {
  const print = key === null ? '' : deriveKey(key, '', 'seen machines').toString('hex', 0, TOKEN_BYTES);
  return `${group.host}:${group.port} ${print}`;
}

/**
 * Keeps the first login of each machine. Otherwise the others would be missed although their machine is on. Peers on
 * loopback have no card, and each stands for a machine.
 */
function oneLoginEach(lines: readonly Line[]): Line[] {
  const namesakes = Map.groupBy(lines, ({ name }) => name);
  return lines.filter((line) => {
    const isSameMachine = (other: Line) => other.card === line.card && hasSameLabels(other, line);
    return line.card === undefined || namesakes.get(line.name)!.find(isSameMachine)!.machine === line.machine;
  });
}

function isListOf<Item>(value: unknown, isItem: (item: unknown) => item is Item): value is Item[] {
  return Array.isArray(value) && value.every(isItem);
}

function isLine(value: unknown): value is Line {
  const { machine, name, host, card = '', circle, labels, seenAt } = (value ?? {}) as Partial<Line>;
  if (!Array.isArray(labels) || typeof seenAt !== 'number') return false;
  return [machine, name, host, card, circle, ...labels].every(isText);
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= MAX_TEXT_BYTES;
}
