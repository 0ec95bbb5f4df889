/** Three instances on one machine, with many contents. */
import { announceContents } from '../../../test/harness/announce-contents.ts';
import type { Group, Job } from '../job.ts';
import { timeOf } from '../measure.ts';
import { etcdctl, LISTENING, PORT, startEtcd, startInstance } from '../servers.ts';

const FOLLOWER = 'etcdctl endpoint status | grep -v "true, false" | cut -d " " -f 2 | tr -d , | sed -n 1p > follower';
const GUEST = 'swarmkeeper tracker --data "guest-$n" --name "guest-$n" --port 7000 --member-port 0 --json';
const JOIN = `${GUEST} &> guest.log & URL=http://127.0.0.1:7000 TOKEN= soon has /readyz ok`;

const JOBS: readonly Job[] = [
  {
    name: 'up',
    on: 'lab',
    run: 'swarmkeeper up --data "up-$n" --json',
    ready: '"master"',
    check: 'TOKEN= soon has /readyz ok',
    isFixed: true,
  },
  {
    name: 'up --lan',
    on: 'lab',
    run: 'swarmkeeper up --lan --data "lan-$n" --cluster "lan-$n" --json',
    ready: '"master"',
    check: 'TOKEN= URL=http://$LAB:6969 soon has /readyz ok',
    rival: { name: 'etcd', on: 'lab', run: 'etcd --data-dir "etcd-$n"', ready: 'ready to serve client requests' },
    isFixed: true,
  },
  { name: 'members list', run: 'swarmkeeper members list', check: 'says second', rival: etcdctl('member list') },
  {
    name: 'step-down',
    before: 'api GET /api/v1/cluster | first master > master',
    run: 'swarmkeeper step-down --json',
    check: 'test "$(first master < "$OUT")" != "$(< master)"',
    rival: { ...etcdctl('move-leader "$(< follower)"'), before: FOLLOWER },
  },
  {
    name: 'tracker, joining',
    // The CPU time would be that of the polling.
    run: (site) => timeOf(() => site.run(`${JOIN}; echo $! > guest`)),
    check: 'has /api/v1/cluster "guest-$n"; kill "$(< guest)"; soon test ! -e "/proc/$(< guest)/fd/1"',
  },
  {
    name: 'members remove',
    before: `${JOIN}; kill $!; wait`,
    run: 'swarmkeeper members remove "guest-$n"',
    check: 'soon lacks /api/v1/cluster "guest-$n"',
    isFixed: true,
  },
];

export const cluster: Group = {
  async prepare(site, { counts, contents }) {
    const others = ['second', 'third'].map((name) => {
      const options = `--data ${name} --name ${name} --port 0 --member-port 0 --expect 3`;
      return site.start(`swarmkeeper tracker ${options} --json`, LISTENING);
    });
    await Promise.all([...others, startInstance(site, '--expect 3'), startEtcd(site, counts.CONTENTS, 3)]);
    await site.run('soon has /readyz ok');
    await announceContents(PORT, contents);
  },
  jobs: JOBS,
};
