// The file behind the table of machines. All commands of a user share it, so that each misses the machines that are off.

import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { deriveKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import type { Environment } from '../../runtime/scope.ts';
import { absentOf, type Likeness } from '../discovery/machine-ids.ts';
import { MAX_TEXT_BYTES } from './message-fields.ts';
import { TOKEN_BYTES } from './offer-messages.ts';
import { answersTo, hasSameLabels, isSameAddress, type Named, sentAs } from './targets.ts';

/** A machine that has not answered for this long is still known, but no longer missed. It covers a weekly lesson. */
export const REMEMBERED_MS = 8 * 24 * 3_600_000;
/** Beyond this, the machines that were seen longest ago are forgotten. */
export const MAX_SEEN = 1_000;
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

/** The machines that answered in earlier runs, in a file that all commands of a user share. */
export class SeenMachines {
  readonly #path: string;
  readonly #circle: string;
  readonly #environment: Environment;

  /** @param circle stands for the group and the key; machines of other circles are kept, but not returned */
  constructor(path: string, circle: string, environment: Environment) {
    this.#environment = environment;
    this.#path = path;
    this.#circle = circle;
  }

  /** Returns the machines that are missed if they do not answer. */
  read(): SeenMachine[] {
    const nowMs = this.#environment.clock.unixMs();
    return this.readAll().filter(({ seenAt }) => nowMs - seenAt < REMEMBERED_MS);
  }

  /** Returns all machines that the user has not forgotten. */
  readAll(): SeenMachine[] {
    return (this.#lines() ?? []).filter(({ circle }) => circle === this.#circle);
  }

  /** Adds the machines, in place of their earlier lines. @returns false after a failure, which is only logged */
  add(present: readonly SeenMachine[]): boolean {
    const lines = this.#lines();
    if (lines === undefined) return false;
    const circle = this.#circle;
    const own = lines.filter((each) => each.circle === circle);
    const latest = oneLoginEach([...present.map((each) => ({ ...each, circle })), ...absentOf(own, present)]);
    return this.#tryToWrite([...latest, ...lines.filter((each) => each.circle !== circle)]);
  }

  /** Removes the former address of a machine, unless fewer than `least` of its clones would remain. */
  moved({ machine, host }: SeenMachine, least: number): void {
    const lines = this.#lines() ?? [];
    const alike = lines.filter((each) => each.circle === this.#circle && each.machine === machine);
    const former = alike.find((each) => each.host === host);
    if (former && alike.length > least) this.#tryToWrite(lines.filter((each) => each !== former));
  }

  #tryToWrite(lines: readonly Line[]): boolean {
    try {
      this.#write(lines);
      return true;
    } catch (error) {
      this.#environment.logger.debug(`cannot save the machines that were seen: ${error}`);
      return false;
    }
  }

  /**
   * Forgets the machines that a target includes, in all circles.
   * @returns their names
   * @throws the system's error
   */
  forget(target: string): string[] {
    const lines = this.#lines() ?? [];
    const isMeant = (each: Line) => answersTo(each, sentAs(target)) || isSameAddress(each.host, target);
    const names = lines.filter(isMeant).map(({ name }) => name);
    if (names.length > 0) this.#write(lines.filter((each) => !isMeant(each)));
    return names;
  }

  /** Forgets one machine of this circle, and none of its namesakes. @throws the system's error */
  forgetOne({ machine, host }: Likeness): void {
    const lines = this.#lines() ?? [];
    const line = lines.find((each) => each.circle === this.#circle && each.machine === machine && each.host === host);
    if (line) this.#write(lines.filter((each) => each !== line));
  }

  /** The names and labels that `forget` takes. */
  get names(): string[] {
    return (this.#lines() ?? []).flatMap(({ name, labels }) => [name, ...labels]);
  }

  /** Returns undefined if a newer release wrote the file. */
  #lines(): Line[] | undefined {
    const { logger } = this.#environment;
    try {
      const { version, machines } = JSON.parse(readFileSync(this.#path, 'utf8'));
      if (version > VERSION) return undefined;
      return (machines as unknown[]).filter(isLine);
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') logger.debug(`ignoring ${this.#path}: ${error}`);
      return [];
    }
  }

  #write(lines: readonly Line[]): void {
    const machines = lines.toSorted((a, b) => b.seenAt - a.seenAt).slice(0, MAX_SEEN);
    makeFolder(dirname(this.#path), PRIVATE_FOLDER);
    const text = JSON.stringify({ version: VERSION, machines });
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

function isLine(value: unknown): value is Line {
  const { machine, name, host, card = '', circle, labels, seenAt } = (value ?? {}) as Partial<Line>;
  if (!Array.isArray(labels) || typeof seenAt !== 'number') return false;
  return [machine, name, host, card, circle, ...labels].every(
    (text) => typeof text === 'string' && text.length <= MAX_TEXT_BYTES,
  );
}
