/** Commands that need no server. */
import { program } from '../interfaces.ts';
import type { Group, Job } from '../job.ts';

const JOBS: readonly Job[] = [
  { name: '--version', run: 'swarmkeeper --version', check: 'lists 2 .' },
  { name: '--help', run: 'swarmkeeper --help', check: 'says keygen' },
  { name: 'get --help', run: 'swarmkeeper get --help', check: 'says --output' },
  { name: 'keygen', run: 'swarmkeeper keygen --out "$n.key"', check: 'test -s "$n.key"' },
  { name: 'key', before: 'swarmkeeper key --forget', run: 'swarmkeeper key room.key --json', check: 'says saved-key' },
  { name: 'password', run: 'swarmkeeper password <<< "a long password $n"', check: 'says password' },
  {
    name: 'service install --print',
    run: 'swarmkeeper service install --print --run-as nobody',
    check: 'says ExecStart',
  },
  { name: 'completion bash', run: 'swarmkeeper completion bash', check: 'says keygen' },
  { name: 'contents, nothing shared', run: 'swarmkeeper contents', check: 'says "no tracker"' },
  { name: 'machines, none there', run: 'swarmkeeper machines --json', check: 'test ! -s "$OUT"' },
  program('import', 'console.log(typeof library.openPeer)', 'says function'),
  program('startTracker', 'await using t = await library.startTracker(); console.log(t.port > 0)', 'says true'),
  program('openPeer', 'await using p = await library.openPeer(); console.log(await p.list())', 'says []'),
];

export const basics: Group = {
  async prepare(site) {
    await site.run('swarmkeeper keygen --out room.key');
  },
  jobs: JOBS.map((job) => ({ ...job, isFixed: true })),
};
