import { join } from 'node:path';
import { missingWebtorrent } from '../harness/programs.ts';
import { ROOT } from '../tiers.ts';
import type { OtherProgram } from './other-client.ts';

const SCRIPT = join(import.meta.dirname, 'webtorrent-session.mjs');
const COMPILE_CACHE = `NODE_COMPILE_CACHE=${join(ROOT, 'node_modules/.cache/compiled')}`;
/** Values of its option `secure`. */
const [ENCRYPTION_ALLOWED, ENCRYPTION_REQUIRED] = [1, 2];

/** WebTorrent from npm, run by the Node.js of the tests. */
export const webtorrent: OtherProgram = {
  name: 'WebTorrent',
  missing: missingWebtorrent,
  // Its uTP module is compiled only for this processor.
  supportsUtp: process.arch === 'x64',
  makesEmptyFiles: true,
  ownFiles: undefined,
  async start({ port, run }, { insistsOnEncryption = false } = {}) {
    const secure = insistsOnEncryption ? ENCRYPTION_REQUIRED : ENCRYPTION_ALLOWED;
    const running = run('env', [COMPILE_CACHE, process.execPath, SCRIPT, `${port}`, `${secure}`], 'pipe');
    await running.until('WebTorrent is ready', () => running.jsonLines.some(({ event }) => event === 'ready'));
    return {
      process: running,
      async add({ source, folder }) {
        running.tell(JSON.stringify({ source: 'magnet' in source ? source.magnet : source.torrent, folder }));
      },
      async isComplete(sha1) {
        return running.jsonLines.some((line) => line.event === 'complete' && line.sha1 === sha1);
      },
    };
  },
};
