import type { LogClient } from '../../../cluster/engine/log-client.ts';
import type { MemoryLevel } from '../../../cluster/replicated-log.ts';
import { MANY_PEERS } from '../../base/sizes.ts';
import type { SwarmTable } from '../../swarms/swarm-table.ts';

/** Shares of the memory limit. The rest above FULL is for the tables' backlog, the log, and the API. */
export const LOW_SHARE = 0.7;
export const FULL_SHARE = 0.8;
/** A level ends this far below its beginning. */
const HYSTERESIS_SHARE = 0.03;
/** Above this share, unused room in the table no longer counts as free. */
const LAST_SHARE = 0.9;
/** While the table does not change, the memory is measured only every this many turns. */
const RESTING_TURNS = 20;
/** Low estimates of what a swarm and a peer take in the table. */
const BYTES = { swarm: 64, peer4: 16, peer6: 32 } as const;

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

  /** Call this several times a second. */
  turn(): void {
    const { log, table, limitBytes, usedBytes } = this.#options;
    const tableBytes =
      table.swarms.size * BYTES.swarm + table.peers4.peers * BYTES.peer4 + table.peers6.peers * BYTES.peer6;
    if (tableBytes === this.#tableBytes && this.#restingTurns++ < RESTING_TURNS) return;
    this.#restingTurns = 0;
    this.#tableBytes = tableBytes;
    this.#mostTableBytes = Math.max(this.#mostTableBytes, tableBytes);
    const used = usedBytes() / limitBytes;
    // The table keeps the memory of peers that have left, and new ones take it again.
    const needed = used < LAST_SHARE ? used - (this.#mostTableBytes - tableBytes) / limitBytes : used;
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
