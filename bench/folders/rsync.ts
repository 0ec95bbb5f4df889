import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startProgram } from '../program.ts';
import { polled } from '../transfer/events.ts';
import { FOLDER, type FolderSystem, type Seat } from './system.ts';

const run = promisify(execFile);

/** Costs the least CPU time. */
const FIRST_COPY = ['--archive', '--sparse'];
/** Sends the fewest bytes: it compresses, and takes a similar file as the base for a new one. Times are compared exactly. */
const UPDATE = [...FIRST_COPY, '--compress', '--fuzzy', '--delete-after', '--modify-window=-1'];

/** rsync's own daemon, without encryption. It does not watch, so all followers run it directly after each change. */
export const rsync: FolderSystem = {
  name: 'rsync',
  async start({ machine, home }, followers) {
    const settings = join(home, 'rsyncd.conf');
    writeFileSync(settings, `uid = 0\ngid = 0\nreverse lookup = no\n[${FOLDER}]\npath = ${join(home, FOLDER)}\n`);
    const url = `rsync://${machine.host}/`;
    const answers = () => polled(() => run('rsync', [url]).then(() => true));
    const daemon = await machine.run(() =>
      startProgram(['rsync', '--daemon', '--no-detach', `--config=${settings}`], async () => {}),
    );
    await answers();
    let options = FIRST_COPY;
    const copy = (to: Seat) =>
      to.machine.run(() => run('rsync', [...options, `${url}${FOLDER}/`, join(to.home, FOLDER)]));
    return {
      async update() {
        await Promise.all(followers.map(copy));
        options = UPDATE;
      },
      stop: () => daemon.stop(),
    };
  },
};
