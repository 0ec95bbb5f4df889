import { type Medium, ownMedia } from '../../../net/card-medium.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { WIRELESS } from '../session/extension-numbers.ts';

/** What `SessionMedium` needs from its session. */
export interface MediumLink {
  readonly clock: Clock;
  supports(extension: string): boolean;
  send(extension: string, payload: Uint8Array): void;
  /** An end of the connection has proved to be wireless. */
  foundWireless(): void;
}

/** Which ends of one connection are wireless (`sk_wireless`). */
export class SessionMedium {
  readonly #link: MediumLink;
  #isWirelessHere = false;
  #isWirelessThere = false;

  constructor(link: MediumLink) {
    this.#link = link;
  }

  /** True if this machine can tell its own ends, and so may name the extension. */
  get isKnownHere(): boolean {
    return ownMedia(this.#link.clock).size > 0;
  }

  get isWirelessHere(): boolean {
    return this.#isWirelessHere;
  }

  /** That of the peer's end; undefined if it cannot tell. */
  get there(): Medium | undefined {
    if (!this.#link.supports(WIRELESS)) return undefined;
    return this.#isWirelessThere ? 'wireless' : 'wired';
  }

  get hasWirelessEnd(): boolean {
    return this.#isWirelessHere || this.#isWirelessThere;
  }

  /** A machine may have several cards, even in one network. Its address at the peer shows which one this is. */
  ownHostTold(host: string): void {
    if (this.#isWirelessHere || ownMedia(this.#link.clock).get(host) !== 'wireless') return;
    this.#isWirelessHere = true;
    this.#link.send(WIRELESS, new Uint8Array(0));
    this.#link.foundWireless();
  }

  /** The peer has sent the extension's message. */
  receive(): void {
    if (this.#isWirelessThere) return;
    this.#isWirelessThere = true;
    this.#link.foundWireless();
  }
}
