import { MseError } from './mse-error.ts';

// The Diffie-Hellman key exchange of MSE: a prime of 768 bits, generator 2. BigInt needs about 0.3 ms for each power, and no
// preparation. `node:crypto` takes 100 ms of the main thread to check this prime before it computes anything.

const PRIME = BigInt(
  `0x${[
    'FFFFFFFFFFFFFFFFC90FDAA22168C234C4C6628B80DC1CD129024E088A67CC74',
    '020BBEA63B139B22514A08798E3404DDEF9519B3CD3A431B302B0A6DF25F1437',
    '4FE1356D6D51C245E485B576625E7EC6F44C42E9A63A36210000000000090563',
  ].join('')}`,
);
const GENERATOR = 2n;
export const PUBLIC_KEY_BYTES = 96;
/** Longer keys would not make the exchange safer. */
const PRIVATE_KEY_BYTES = 20;

/** Returns this many random bytes. */
export type RandomBytes = (count: number) => Uint8Array;

/** One side of a key exchange. Use it for one connection only: the cipher's key depends on it. */
export class KeyExchange {
  /** 96 bytes. */
  readonly publicKey: Uint8Array;
  readonly #privateKey: bigint;

  constructor(random: RandomBytes) {
    this.#privateKey = toNumber(random(PRIVATE_KEY_BYTES));
    this.publicKey = toBytes(power(GENERATOR, this.#privateKey));
  }

  /**
   * Returns the secret that both sides know, 96 bytes.
   * @param publicKey of the other side, 96 bytes
   * @throws {MseError} BAD_KEY if everybody could guess the secret
   */
  secretWith(publicKey: Uint8Array): Uint8Array {
    const theirs = toNumber(publicKey);
    if (theirs <= 1n || theirs >= PRIME - 1n) throw new MseError('BAD_KEY', 'the peer sent an invalid public key');
    return toBytes(power(theirs, this.#privateKey));
  }
}

function power(base: bigint, exponent: bigint): bigint {
  let result = 1n;
  for (let [square, left] = [base, exponent]; left > 0n; left >>= 1n) {
    if (left & 1n) result = (result * square) % PRIME;
    square = (square * square) % PRIME;
  }
  return result;
}

function toNumber(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
}

function toBytes(value: bigint): Uint8Array {
  return new Uint8Array(Buffer.from(value.toString(16).padStart(2 * PUBLIC_KEY_BYTES, '0'), 'hex'));
}
