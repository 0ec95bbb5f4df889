import type { Random } from '../src/runtime/testing/random.ts';

/** Maximum length of an input. It is long enough to reveal a parser that takes quadratic time. */
export const MAX_INPUT_BYTES = 64 * 1024;
const MOST_MUTATIONS = 5;

/** Damages an input in a few places. Some mutations insert parts of `other`, a second valid input. */
export function mutate(input: Uint8Array, other: Uint8Array, tokens: readonly string[], random: Random): Uint8Array {
  let bytes: Buffer = Buffer.from(input);
  for (let left = random.integer(1, MOST_MUTATIONS); left > 0; left--) {
    bytes = random.pick(MUTATIONS)(bytes, random, other, tokens).subarray(0, MAX_INPUT_BYTES);
  }
  return Uint8Array.from(bytes);
}

type Mutation = (bytes: Buffer, random: Random, other: Uint8Array, tokens: readonly string[]) => Buffer;

const MUTATIONS: readonly Mutation[] = [
  // Flip a bit, or overwrite a byte.
  (bytes, random) => set(bytes, random, (byte) => byte ^ (1 << random.integer(0, 7))),
  (bytes, random) => set(bytes, random, () => random.pick([0, 1, 0x7f, 0x80, 0xff, random.integer(0, 255)])),
  // Truncate the input, or remove a range of bytes.
  (bytes, random) => bytes.subarray(0, random.integer(0, bytes.length)),
  (bytes, random) => replace(bytes, range(bytes, random), NOTHING),
  // Repeat a range of bytes, once or many times.
  (bytes, random) => {
    const [start, end] = range(bytes, random);
    const times = random.chance(0.2) ? random.integer(2, 2_000) : 2;
    const most = Math.max(1, Math.floor(MAX_INPUT_BYTES / (end - start + 1)));
    const piece = bytes.subarray(start, end);
    return replace(bytes, [start, end], Buffer.concat(new Array<Buffer>(Math.min(times, most)).fill(piece)));
  },
  // Insert a part of the other input.
  (bytes, random, other) => {
    const from = Buffer.from(other);
    return replace(bytes, range(bytes, random), from.subarray(...range(from, random)));
  },
  // Overwrite up to 8 bytes with an extreme binary number, such as the largest or smallest.
  (bytes, random) => {
    const width = random.pick([1, 2, 4, 8]);
    const value = Buffer.alloc(width, random.pick([0, 0xff]));
    if (random.chance(0.5)) value[random.pick([0, width - 1])] = random.pick([0, 1, 0x7f, 0x80, 0xff]);
    const start = random.integer(0, bytes.length);
    return replace(bytes, [start, start + width], value);
  },
  // Replace a decimal number with an extreme one.
  (bytes, random) => {
    const numbers = [...bytes.toString('latin1').matchAll(/\d+/g)];
    if (numbers.length === 0) return bytes;
    const { index, 0: digits } = random.pick(numbers);
    return replace(bytes, [index, index + digits.length], Buffer.from(random.pick(NUMBERS)));
  },
  // Insert a keyword of the format or an opening bracket, often many times in a row.
  (bytes, random, _, tokens) => {
    const token = random.pick([...tokens, ...TOKENS]);
    const times = random.chance(0.3) ? random.integer(2, 20_000) : 1;
    const start = random.integer(0, bytes.length);
    return replace(bytes, [start, start], Buffer.from(token.repeat(times).slice(0, MAX_INPUT_BYTES), 'latin1'));
  },
];

const NOTHING = Buffer.alloc(0);
const NUMBERS = ['0', '-1', '-0', '01', '1e9', '255', '65536', '2147483648', '4294967295', '4294967296'].concat([
  '9007199254740991',
  '9007199254740992',
  '18446744073709551616',
  '9'.repeat(300),
]);
const TOKENS = [
  'l',
  'd1:a',
  'e',
  '[',
  '{"a":',
  ']',
  '}',
  '"',
  '\\',
  '%',
  '%00',
  '%ff',
  '&',
  '=',
  '\r\n',
  '\0',
  ' ',
  '/',
  '../',
];

function set(bytes: Buffer, random: Random, change: (byte: number) => number): Buffer {
  if (bytes.length === 0) return bytes;
  const changed = Buffer.from(bytes);
  const at = random.integer(0, bytes.length - 1);
  changed[at] = change(changed[at]);
  return changed;
}

/** Short ones more often. */
function range(bytes: Buffer, random: Random): [start: number, end: number] {
  const start = random.integer(0, bytes.length);
  const most = random.chance(0.7) ? Math.min(bytes.length, start + 8) : bytes.length;
  return [start, random.integer(start, most)];
}

function replace(bytes: Buffer, [start, end]: readonly [number, number], piece: Uint8Array): Buffer {
  return Buffer.concat([bytes.subarray(0, start), piece, bytes.subarray(end)]);
}
