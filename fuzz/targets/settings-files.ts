import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CommandError } from '../../src/cli/command-error.ts';
import { adminToken } from '../../src/cli/options/access-tokens.ts';
import {
  formatMemberKey,
  generateMemberKey,
  MemberKeyError,
  parseMemberKey,
  readMemberKey,
} from '../../src/cluster/transport/member-key.ts';
import { RememberedContents } from '../../src/peer/content/remembered-contents.ts';
import { anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** Files that people edit or that a crash may have damaged: key, admin token, and the saved state of a peer. */
export const settingsFiles: Target = {
  name: 'settings-files',
  covers: ['cli/options/access-tokens.ts', 'cluster/transport/member-key.ts', 'peer/content/remembered-contents.ts'],
  refusals: [MemberKeyError, CommandError],
  quickInputs: 30,
  sample(random) {
    const sha1 = Buffer.from(exactBytes(random, 20)).toString('hex');
    const remembered = {
      paused: [sha1],
      magnets: [{ magnet: `magnet:?xt=urn:btih:${sha1}`, folder: anyText(random) }],
    };
    return random.pick([
      () => Buffer.from(`# key\r\n${formatMemberKey(generateMemberKey())}`),
      () => Buffer.from('a token of an administrator'.replaceAll(' ', '-')),
      () => Buffer.from(JSON.stringify(spoil(remembered, random))),
    ])();
  },
  async check(input) {
    const folder = await mkdtemp(join(tmpdir(), 'swarmkeeper-fuzz-'));
    try {
      const file = join(folder, 'contents.json');
      await writeFile(file, input);
      await new RememberedContents(folder).load().catch((error: NodeJS.ErrnoException) => {
        assert.equal(error.code, 'CORRUPT_FILE');
      });
      const key = wanted(() => readMemberKey(file, {}), MemberKeyError);
      if (key) assert.ok(parseMemberKey(formatMemberKey(key)).equals(key));
      await adminToken(file);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  },
};

/** Each input is parsed as all three kinds of file, so continue after a refusal. */
function wanted<T>(read: () => T, refusal: new (...args: never[]) => Error): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof refusal) return undefined;
    throw error;
  }
}
