import assert from 'node:assert/strict';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { CommandError } from '../../src/cli/command-error.ts';
import { parseStateDump } from '../../src/cli/instance/opentracker-state.ts';
import { parseOpentrackerConfig } from '../../src/cli/options/opentracker-config.ts';
import { listenAddresses } from '../../src/cli/options/option-values.ts';
import { decodeUserText, UserTextError } from '../../src/runtime/files/user-text.ts';
import { MAX_DOWNLOADS } from '../../src/tracker/answering/download-counts.ts';
import { anyHost, anyList, anyNumber, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The configuration and the state dump of an opentracker. */
export const opentrackerFiles: Target = {
  name: 'opentracker-files',
  covers: ['cli/options/opentracker-config.ts', 'cli/instance/opentracker-state.ts'],
  refusals: [CommandError, UserTextError],
  tokens: ['\n', '\r', '\0', '#', ':', '[', ']', '\nlisten.tcp ', '\naccess.blacklist ', '\ntracker.rootdir '],
  sample(random) {
    const line = () =>
      random.pick([
        `listen.${random.pick(['tcp_udp', 'udp', 'udp.workers'])} ${anyHost(random)}:${random.integer(0, 70_000)}`,
        `access.${random.pick(['whitelist', 'stats', 'stats_path', 'fifo_add'])} ${anyText(random)}`,
        `${Buffer.from(exactBytes(random, 20)).toString('hex')}:29000000:${anyNumber(random)}`,
      ]);
    return Buffer.from(anyList(random, 5, line).join('\n'));
  },
  check(input) {
    const text = decodeUserText(input);
    for (const [sha1, downloads] of [...parseStateDump(text)].flat()) {
      assert.equal(parseInfoHash(sha1).length, 20);
      assert.ok(Number.isInteger(downloads) && downloads >= 0 && downloads <= MAX_DOWNLOADS);
    }
    const { options } = parseOpentrackerConfig(text, 'opentracker.conf');
    for (const place of options.get('listen')?.values ?? []) assert.equal(listenAddresses(place, undefined).length, 1);
  },
};
