import type { SimulatedTrackers, Site } from './simulated-trackers.ts';

export const SITE_INTERVAL_MS = 1_800_000;
const DUPLICATE_MS = 30_000;
const REFUSAL_MS = 5;
const PAUSE = { interval: SITE_INTERVAL_MS / 1_000, 'min interval': SITE_INTERVAL_MS / 1_000 };

interface SiteRequest {
  readonly passkey: string;
  readonly event: string;
  readonly uploaded: number;
  readonly atMs: number;
  readonly isAccepted: boolean;
}

/**
 * A tracker with both IP versions that answers as UNIT3D does. It knows a peer by its ID, whatever its address. It refuses
 * an event that is repeated within 30 seconds, and other announces within the interval.
 */
export class PrivateSite {
  readonly validPasskeys = new Set(['old', 'new']);
  readonly requests: SiteRequest[] = [];
  /** The time for an accepted announce. A refusal is quicker. */
  acceptMs = 50;
  readonly #network: SimulatedTrackers;
  readonly #url: string;

  /** @param addresses the first one gets each request first */
  constructor(network: SimulatedTrackers, addresses = ['198.51.100.200', '2001:db8::200']) {
    this.#network = network;
    const machines = addresses.map((address) => network.add('working', address));
    for (const machine of machines) machine.site = this.#answer;
    this.#url = network.url('http', ...machines);
  }

  url(passkey: string): string {
    return `${this.#url}/${passkey}`;
  }

  get acceptedEvents(): string[] {
    return this.requests.filter(({ isAccepted }) => isAccepted).map(({ event }) => event);
  }

  readonly #answer: Site = (url) => {
    const passkey = url.pathname.split('/').at(-1)!;
    const event = url.searchParams.get('event') ?? 'none';
    const uploaded = Number(url.searchParams.get('uploaded'));
    const refusal = this.#refusalOf(passkey, event);
    this.requests.push({ passkey, event, uploaded, atMs: this.#network.clock.now(), isAccepted: !refusal });
    if (refusal) return { afterMs: REFUSAL_MS, reply: { 'failure reason': refusal, ...PAUSE } };
    return { afterMs: this.acceptMs, reply: { ...PAUSE, peers: Uint8Array.of(32, 32, 32, 32, 1, 1) } };
  };

  #refusalOf(passkey: string, event: string): string | undefined {
    if (!this.validPasskeys.has(passkey)) return 'Passkey does not exist';
    const accepted = this.requests.filter((each) => each.isAccepted && each.passkey === passkey);
    const ageOf = (request: { atMs: number } | undefined) => this.#network.clock.now() - (request?.atMs ?? -Infinity);
    const isDuplicate = ageOf(accepted.findLast((each) => each.event === event)) < DUPLICATE_MS;
    const isEarly = event !== 'completed' && event !== 'stopped' && ageOf(accepted.at(-1)) < 0.9 * SITE_INTERVAL_MS;
    return isDuplicate || isEarly ? 'You have already announced' : undefined;
  }
}
