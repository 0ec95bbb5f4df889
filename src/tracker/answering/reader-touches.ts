import { Announce } from './announce.ts';

/** Collects the announces that a reader has answered, and whose peers the log must mark as alive. */
export class Touches {
  #bytes = new Uint8Array(FIRST_ROOM * TOUCH_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #end = 0;

  add({ infoHash, address, family, left }: Announce): void {
    const at = this.#end;
    if (at === this.#bytes.length) {
      const larger = new Uint8Array(2 * at);
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    this.#bytes.set(infoHash, at);
    this.#bytes.set(address, at + ADDRESS);
    this.#bytes[at + FAMILY] = family;
    this.#view.setFloat64(at + LEFT, left, true);
    this.#end += TOUCH_BYTES;
  }

  take(): Uint8Array | undefined {
    const end = this.#end;
    this.#end = 0;
    return end === 0 ? undefined : this.#bytes.slice(0, end);
  }
}

/** Calls back for each announce in the result of `take`, with the same object. */
export function forEachTouch(touches: Uint8Array, visit: (announce: Announce) => void): void {
  const view = new DataView(touches.buffer);
  for (let at = 0; at < touches.length; at += TOUCH_BYTES) {
    for (let byte = 0; byte < ADDRESS; byte++) announce.infoHash[byte] = touches[at + byte];
    for (let byte = ADDRESS; byte < FAMILY; byte++) announce.address[byte - ADDRESS] = touches[at + byte];
    announce.family = touches[at + FAMILY] === 4 ? 4 : 6;
    announce.left = view.getFloat64(at + LEFT, true);
    visit(announce);
  }
}

const announce = new Announce();

const [ADDRESS, FAMILY, LEFT] = [20, 38, 40];
const TOUCH_BYTES = 48;
const FIRST_ROOM = 512;
