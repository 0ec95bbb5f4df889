import type { Random } from './random.ts';

const WORDS = 64;
const LETTERS = 'etaoinshrdlucmfw';

/** Returns random words of a small vocabulary. Like real text, they shrink to a third or a quarter. */
export function sampleText(random: Random, length: number): Buffer {
  const newWord = () => Array.from({ length: random.integer(3, 9) }, () => random.pick([...LETTERS])).join('');
  const words = Array.from({ length: WORDS }, () => Buffer.from(`${newWord()} `));
  const text = Buffer.alloc(length);
  for (let at = 0; at < length;) at += random.pick(words).copy(text, at);
  return text;
}
