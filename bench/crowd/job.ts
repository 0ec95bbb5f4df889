import type { NetworkOptions } from '../../test/network/crowd/room-network.ts';
import type { Payload } from './payload.ts';
import type { SystemName } from './systems.ts';
import type { Figures } from './trial.ts';

export type Round = Partial<Record<SystemName, Figures>>;

/** One payload on one network, as `--json` prints it. */
export interface Job extends Payload {
  readonly layout: NetworkOptions;
  readonly rounds: readonly Round[];
}

export function systemsOf({ rounds }: Job): SystemName[] {
  return Object.keys(rounds[0]) as SystemName[];
}
