import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Room } from '../../test/network/crowd/room.ts';

const MODULE = 'files';
const SETTINGS = [
  'uid = 0',
  'gid = 0',
  'reverse lookup = no',
  // All machines connect in the same moment, and the default of 5 would make most of them try again.
  'listen backlog = 1000',
];

/** Serves a folder of the sender without encryption, until the room is closed. @returns its URL, with a final slash */
export async function startRsyncDaemon(room: Room, folder: string): Promise<string> {
  const settings = join(room.folder, 'rsyncd.conf');
  writeFileSync(settings, [...SETTINGS, `[${MODULE}]`, `path = ${folder}`, ''].join('\n'));
  // With a socket as its input, the daemon would serve only that.
  room.start(room.sender, ['sh', '-c', 'exec rsync --daemon --no-detach --config="$0" < /dev/null', settings]);
  const url = `rsync://${room.sender.host}/`;
  await waitFor('the daemon of rsync', () => spawnSync('rsync', [url]).status === 0);
  return `${url}${MODULE}/`;
}
