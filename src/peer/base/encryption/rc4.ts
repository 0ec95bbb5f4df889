/**
 * The stream cipher RC4. It protects nothing: it only hides the protocol. `node:crypto` no longer offers it, because OpenSSL 3 keeps
 * it in a separate module.
 */
export class Rc4 {
  readonly #state = new Int32Array(256);
  #i = 0;
  #j = 0;

  /** @param key 1 to 256 bytes */
  constructor(key: Uint8Array) {
    const state = this.#state;
    for (let i = 0; i < 256; i++) state[i] = i;
    for (let i = 0, j = 0; i < 256; i++) {
      const value = state[i];
      j = (j + value + key[i % key.length]) & 255;
      state[i] = state[j];
      state[j] = value;
    }
  }

  /** Encrypts or decrypts the next bytes of the stream. @param into where the result belongs; default: in place */
  apply(bytes: Uint8Array, into: Uint8Array = bytes): void {
    const state = this.#state;
    const { length } = bytes;
    let i = this.#i;
    let j = this.#j;
    for (let at = 0; at < length; at++) {
      i = (i + 1) & 255;
      const a = state[i];
      j = (j + a) & 255;
      const b = state[j];
      state[i] = b;
      state[j] = a;
      into[at] = bytes[at] ^ state[(a + b) & 255];
    }
    this.#i = i;
    this.#j = j;
  }
}
