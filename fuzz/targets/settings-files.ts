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
} from '../../src/cluster/transport/member-key.ts';
import { readMemberKey } from '../../src/cluster/transport/read-member-key.ts';
import type { Target } from '../target.ts';

/** Files that people edit or that a crash may have damaged: the key and the admin token. */
export const settingsFiles: Target = {
  name: 'settings-files',
  covers: ['cli/options/access-tokens.ts', 'cluster/transport/member-key.ts', 'cluster/transport/read-member-key.ts'],
  refusals: [MemberKeyError, CommandError],
  quickInputs: 30,
  sample(random) {
    return random.pick([
      () => Buffer.from(`# key\r\n${formatMemberKey(generateMemberKey())}`),
      () => Buffer.from('a token of an administrator'.replaceAll(' ', '-')),
    ])();
  },
  async check(input) {
    const folder = await mkdtemp(join(tmpdir(), 'swarmkeeper-fuzz-'));
    try {
      const file = join(folder, 'file');
      await writeFile(file, input);
      const key = wanted(() => readMemberKey(file, {}), MemberKeyError);
      if (key) assert.ok(parseMemberKey(formatMemberKey(key)).equals(key));
      await adminToken(file);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  },
};

/** Each input is parsed as both kinds of file, so continue after a refusal. */
function wanted<T>(read: () => T, refusal: new (...args: never[]) => Error): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof refusal) return undefined;
    throw error;
  }
}
