import assert from 'node:assert/strict';
import { decodeUserText, UserTextError } from '../../src/runtime/files/user-text.ts';
import { parseInfoHashList } from '../../src/tracker/base/info-hash-list.ts';
import { anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** A file with info-hashes that an administrator imports. */
export const infoHashLists: Target = {
  name: 'info-hash-lists',
  covers: ['tracker/base/info-hash-list.ts', 'runtime/files/user-text.ts', 'runtime/text/lines.ts'],
  refusals: [UserTextError],
  tokens: ['\n', '\r', '\0', '\r\n', '#', '"', ',', '\ufeff'],
  sample: (random) =>
    Buffer.from(
      Array.from({ length: random.integer(0, 5) }, () => {
        const sha1 = Buffer.from(exactBytes(random, random.pick([20, 32, 19]))).toString('hex');
        return random.pick([sha1, `${sha1} # ${anyText(random)}`, `"${sha1}",1`]);
      }).join('\n'),
    ),
  check(input) {
    const list = parseInfoHashList(decodeUserText(input));
    const again = parseInfoHashList(Buffer.from(list.infoHashes).toString('hex').replace(/.{40}/g, '$&\n'));
    assert.deepEqual([again.infoHashes, again.duplicates, again.badLines], [list.infoHashes, 0, 0]);
  },
};
