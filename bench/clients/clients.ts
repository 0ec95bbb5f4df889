/** Runs the clients of a public tracker (main.c) on the load's core. They remember their peers from one phase to the next. */
import { execFileSync } from 'node:child_process';
import { compileClients } from '../compile.ts';
import { type Dialogue, startDialogue } from '../dialogue.ts';

export interface Population {
  readonly peers: number;
  readonly contents: number;
  /** Each content has a name and a seeder. */
  readonly named?: boolean;
  /** The peers are clients of this many users of a private tracker. */
  readonly users?: number;
  /** Peers only come and go. Otherwise nine of ten announces are re-announces. */
  readonly onlyChanges?: boolean;
}

/** All times are real ones, also if the tracker's clock is fast. */
export interface Pace {
  /** Announces per second; by default as many as the tracker answers. */
  readonly perSecond?: number;
  /** Limits the announces in flight. */
  readonly inFlight?: number;
  /** The clients send and receive once per tick. With 0, they space their announces evenly, and notice each reply immediately. */
  readonly tickSeconds?: number;
  /** The clients wait until the next peer has been silent for this long. */
  readonly minAgeSeconds?: number;
}

/** A phase ends at the first of its limits. Its time starts with the first announce. */
export interface Phase extends Pace {
  readonly announces?: number;
  readonly seconds?: number;
}

export interface Tally {
  readonly seconds: number;
  /** The part of that time in which the clients slept. Near 0, they were the limit. */
  readonly idleSeconds: number;
  /** The part in which the next peer was too young. */
  readonly heldSeconds: number;
  /** Answered connects, announces and scrapes. A repeated request counts once. */
  readonly requests: number;
  readonly announces: number;
  readonly reannounces: number;
  readonly peersReturned: number;
  /** How often a client tried again, after an error or two seconds without a reply. */
  readonly repeated: number;
  readonly unanswered: number;
  readonly malformed: number;
  /** Contents whose seeders or leechers the census found wrong. */
  readonly miscounted: number;
  readonly medianChangeMs: number;
  readonly p99ChangeMs: number;
  readonly longestConnectMs: number;
  /** The number of peers that the tracker must have now. */
  readonly peers: number;
}

const PEERS_PER_CONTENT = 2.5;
/** Of this many announces, one stops a peer and one starts its successor. */
const CYCLE = 20;
/** Enough to saturate a tracker while its changes wait for the disk. A receive buffer of 8 MiB holds them all. */
export const SATURATING_IN_FLIGHT = 4_096;
const SATURATING_TICK_SECONDS = 0.0001;

export class Clients implements Disposable {
  readonly #population: Population;
  readonly #dialogue: Dialogue<Tally>;

  /** Call `enterClientNetwork` first. @param port of a tracker on 127.0.0.1 */
  constructor(port: number, population: Population) {
    const { named = false, users = 0 } = population;
    this.#population = population;
    this.#dialogue = startDialogue(compileClients(), [...argumentsOf(population), port, Number(named), users]);
  }

  /** Every peer announces for the first time. This must be the first phase. */
  fill(pace: Pace = {}): Promise<Tally> {
    return this.announce({ ...pace, announces: this.#population.peers });
  }

  /** Every peer announces once more, or is replaced. On a real tracker, that takes one interval. */
  pass(pace: Pace): Promise<Tally> {
    return this.announce({ ...pace, announces: announcesPerPass(this.#population) });
  }

  announce(phase: Phase): Promise<Tally> {
    return this.#run('announce', phase);
  }

  /** Scrapes every content, and compares the result with the announces. */
  census(): Promise<Tally> {
    return this.#run('scrape', { announces: this.#population.peers });
  }

  [Symbol.dispose](): void {
    this.#dialogue.stop();
  }

  #run(verb: 'announce' | 'scrape', phase: Phase): Promise<Tally> {
    const { announces = Infinity, seconds = Infinity, perSecond = Infinity, minAgeSeconds = 0 } = phase;
    const isPaced = perSecond < Infinity;
    const inFlight = phase.inFlight ?? (isPaced ? Infinity : SATURATING_IN_FLIGHT);
    const tickSeconds = phase.tickSeconds ?? (isPaced ? 0 : SATURATING_TICK_SECONDS);
    return this.#dialogue.ask([verb, announces, seconds, perSecond, inFlight, tickSeconds, minAgeSeconds].join(' '));
  }
}

/** Returns a population with the swarm sizes of a public tracker. */
export function populationOf(peers: number): Population {
  return { peers, contents: Math.ceil(peers / PEERS_PER_CONTENT) };
}

export function announcesPerPass({ peers }: Population): number {
  return Math.ceil((peers * CYCLE) / (CYCLE - 1));
}

/** Returns the info hashes, in hex, that the clients use while they fill a tracker and in this many passes. */
export function hashesOf(population: Population, passes: number): string[] {
  const announces = population.peers + passes * announcesPerPass(population);
  const args = [...argumentsOf(population), 'hashes', announces].map(String);
  const lines = execFileSync(compileClients(), args, { encoding: 'utf8', maxBuffer: Infinity });
  return [...new Set(lines.trimEnd().split('\n'))];
}

function argumentsOf({ peers, contents, onlyChanges }: Population): number[] {
  return [peers, contents, onlyChanges ? 2 : CYCLE];
}
