/** Runs the clients of one tracker (clients.c) on the load's core. They remember their peers from one phase to the next. */
import { execFileSync } from 'node:child_process';
import { compilePublicClients } from '../compile.ts';
import { type Dialogue, startDialogue } from '../dialogue.ts';

export interface Population {
  readonly peers: number;
  readonly contents: number;
}

/** `dual`: a fifth of the sources has IPv6. `echo`: none has, and the replies mean nothing. */
export type Mode = 'dual' | 'ipv4' | 'echo';

export interface Tally {
  readonly seconds: number;
  /** The share of that time in which the clients waited. Near 0, they were the limit. */
  readonly idle: number;
  /** Answered requests. */
  readonly connects: number;
  readonly announces: number;
  readonly scrapes: number;
  readonly changes: number;
  readonly peersReturned: number;
  readonly retransmitted: number;
  readonly unanswered: number;
  readonly errors: number;
  /** Contents whose seeders or leechers the census found wrong. */
  readonly miscounted: number;
}

export type Clients = Dialogue<Tally>;

export function startClients(port: number, { contents, peers }: Population, mode: Mode): Clients {
  return startDialogue(compilePublicClients(), [port, contents, peers, mode]);
}

export function hashesOf({ contents }: Population): string[] {
  const options = { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY } as const;
  return execFileSync(compilePublicClients(), ['hashes', `${contents}`], options)
    .trimEnd()
    .split('\n');
}
