// Two machines with different protocols exchange no offer (`../base/protocol.ts`). Both users learn which one to upgrade.

import { programVersion } from '../../runtime/program-version.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Environment } from '../../runtime/scope.ts';
import { shownName } from '../../runtime/text/visible-text.ts';
import { PROTOCOL, upgradeAdvice } from '../base/protocol.ts';
import { type Claim, FIRST_PROTOCOL, type ForeignOffer, type Refusal, TOKEN_BYTES } from './machine-messages.ts';
import type { KnownMachine } from './machine-table.ts';

const MAX_WARNED = 1_000;
/** A sender repeats its offer every second, and a stored delivery does so for days. */
const WARN_AGAIN_MS = 600_000;
/** A report of the first protocol. `declined` would end a stored delivery, which must continue after the upgrade. */
const PAUSED = { state: 3, bytesDone: 0, bytesPerSecond: 0, challenge: new Uint8Array(TOKEN_BYTES) };

/** Returns why a machine gets no offer; undefined if it speaks this protocol, or is absent. */
export function upgradeReasonOf(machine: KnownMachine | undefined): string | undefined {
  if (!machine?.contact) return undefined;
  const { protocol = FIRST_PROTOCOL, version } = machine.contact.hello;
  return protocol === PROTOCOL ? undefined : upgradeAdvice(protocol, version);
}

/** Turns down the offers of senders that do not check the protocol themselves. */
export class ForeignOffers {
  readonly #environment: Environment;
  /** By address. */
  readonly #warnedAtMs = new RecentMap<string, number>(MAX_WARNED);

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Tells this machine's user, and returns the reply. */
  refuse(offer: ForeignOffer, host: string, claim: Claim): Refusal {
    this.#warn(offer, host);
    const reason = `its release ${programVersion()} takes no offers from yours; upgrade Swarmkeeper on your machine`;
    return { kind: 'refusal', id: offer.id, run: offer.run, ...claim, ...PAUSED, reason };
  }

  #warn({ from }: ForeignOffer, host: string): void {
    const { clock, logger } = this.#environment;
    const nowMs = clock.now();
    if (nowMs - (this.#warnedAtMs.get(host) ?? Number.NEGATIVE_INFINITY) < WARN_AGAIN_MS) return;
    this.#warnedAtMs.set(host, nowMs);
    logger.warn(`${shownName(from)} (${host}) wants to send files, but ${upgradeAdvice(FIRST_PROTOCOL)}`);
  }
}
