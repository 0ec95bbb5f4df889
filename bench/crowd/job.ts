import type { NetworkOptions } from '../../test/network/crowd/room-network.ts';
import type { NetworkName } from './networks.ts';
import type { Source } from './payload.ts';
import type { SystemName } from './systems.ts';
import type { Figures } from './trial.ts';

export interface Measured extends Figures {
  /** The CPU time of a receiver that gets such a file alone, or NaN. */
  readonly aloneMs: number;
}

export type Round = Partial<Record<SystemName, Measured>>;

/** One payload on one network, as `--json` prints it. */
export interface Job {
  readonly machines: number;
  readonly kib: number;
  readonly mbits: number;
  readonly network: NetworkName;
  readonly layout: NetworkOptions;
  /** Undefined for random bytes. */
  readonly source: Source | undefined;
  readonly rounds: readonly Round[];
}

export function systemsOf({ rounds }: Job): SystemName[] {
  return Object.keys(rounds[0]) as SystemName[];
}
