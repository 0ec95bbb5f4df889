import { CodedError } from '../../runtime/coded-error.ts';
import { usedMemoryBytes } from '../../runtime/resources.ts';
import { MANY_CONTENTS } from '../base/sizes.ts';

/** What reading all contents takes. A search keeps its old index while it builds the next. */
const BYTES_PER_CONTENT = { 'search and sort': 240, list: 60 } as const;
const THREAD_BYTES = 16 << 20;
/** The rest of the limit stays free for changes. */
const MOST_SHARE = 0.9;

/** @throws {CodedError} TOO_MANY_CONTENTS if the work would take a large tracker too close to its memory limit */
export function requireMemory(work: keyof typeof BYTES_PER_CONTENT, contents: number, limitBytes: number): void {
  if (contents <= MANY_CONTENTS) return;
  if (usedMemoryBytes() + THREAD_BYTES + contents * BYTES_PER_CONTENT[work] <= MOST_SHARE * limitBytes) return;
  throw new CodedError(
    'TOO_MANY_CONTENTS',
    `this instance has too little memory left to ${work} all ${contents} contents; give it more, or page through them by sha1`,
  );
}
