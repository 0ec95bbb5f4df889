import type { LogClient } from '../../../cluster/engine/log-client.ts';
import type { MemoryLevel } from '../../../cluster/replicated-log.ts';
import { EXPIRY_TURN_MS } from '../../answering/expiry.ts';
import { MANY_PEERS } from '../../base/sizes.ts';
import type { SwarmTable } from '../../swarms/swarm-table.ts';

/** Shares of the memory limit. The rest above FULL is for the tables' backlog, the log, and the API. */
export const LOW_SHARE = 0.7;
export const FULL_SHARE = 0.8;
/** A level ends this far below its beginning. */
const HYSTERESIS_SHARE = 0.03;
/** Above this share, all used memory counts immediately, also unused room in the table. */
const LAST_SHARE = 0.9;
/** While the table does not change, the memory is measured only every this many turns. */
const RESTING_TURNS = 20;
/** Low estimates of what a swarm and a peer take in the table. */
const BYTES = { swarm: 64, peer4: 16, peer6: 32 } as const;
/** With the log and the tables' backlog, a new peer takes at most this many times its estimate. */
const COST_OF_GROWTH = 4;
/** Memory that no new peers explain counts only at this rate: half a percent of the limit per minute. */
const CREEP_PER_TURN = (0.005 * EXPIRY_TURN_MS) / 60_000;

export interface MemoryWatchOptions {
  readonly log: Pick<LogClient, 'reportMemory' | 'on'>;
  readonly table: Pick<SwarmTable, 'swarms' | 'peers' | 'peers4' | 'peers6'>;
  readonly limitBytes: number;
  readonly usedBytes: () => number;
}

/** Compares the memory of this instance with its limit, and tells the other members. Every member must store what the master accepts. */
export class MemoryWatch {
  readonly #options: MemoryWatchOptions;
  #own: MemoryLevel = 'enough';
  #ofOthers: MemoryLevel = 'enough';
  #tableBytes = 0;
  #mostTableBytes = 0;
  /** The used share of the limit, without what a backup, a copy or a full scrape has borrowed for a moment. */
  #lasting = Number.POSITIVE_INFINITY;
  #restingTurns = RESTING_TURNS;

  constructor(options: MemoryWatchOptions) {
    this.#options = options;
    options.log.on('members', ({ members, self }) => {
      const problems = members.flatMap(({ id, problems = [] }) => (id === self ? [] : problems));
      this.#ofOthers = levelOf(problems.includes('memory-low'), problems.includes('memory-full'));
    });
  }

  /** The level of the living member that has the least memory left. */
  get level(): MemoryLevel {
    return this.#own === 'full' || this.#ofOthers === 'enough' ? this.#own : this.#ofOthers;
  }

  /** Call this every EXPIRY_TURN_MS. */
  turn(): void {
    const { log, table, limitBytes, usedBytes } = this.#options;
    const tableBytes =
      table.swarms.size * BYTES.swarm + table.peers4.peers * BYTES.peer4 + table.peers6.peers * BYTES.peer6;
    this.#lasting += CREEP_PER_TURN;
    if (tableBytes === this.#tableBytes && this.#restingTurns++ < RESTING_TURNS) return;
    this.#restingTurns = 0;
    this.#tableBytes = tableBytes;
    const growth = Math.max(0, tableBytes - this.#mostTableBytes);
    this.#mostTableBytes += growth;
    const used = usedBytes() / limitBytes;
    const explained = this.#lasting + (COST_OF_GROWTH * growth) / limitBytes;
    this.#lasting = used < LAST_SHARE ? Math.min(used, Math.max(explained, LOW_SHARE)) : used;
    // The table keeps the memory of peers that have left, and new ones take it again.
    const reusable = used < LAST_SHARE ? (this.#mostTableBytes - tableBytes) / limitBytes : 0;
    const needed = this.#lasting - reusable;
    const isLow = needed >= LOW_SHARE - (this.#own === 'enough' ? 0 : HYSTERESIS_SHARE);
    const isFull = needed >= FULL_SHARE - (this.#own === 'full' ? HYSTERESIS_SHARE : 0);
    // The peers of a small tracker take next to nothing, so refusing them would not help.
    this.#own = levelOf(isLow, isFull && table.peers > MANY_PEERS);
    log.reportMemory(this.#own);
  }
}

function levelOf(isLow: boolean, isFull: boolean): MemoryLevel {
  if (isFull) return 'full';
  return isLow ? 'low' : 'enough';
}
