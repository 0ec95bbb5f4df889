import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { missingPrograms } from '../harness/programs.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { DESKTOP, setFirewall } from './firewall.ts';
import { Lan, missingForLan } from './lan.ts';

// The machine a shares a folder again and again, each time with a new command and on another port. The machines b and c follow it.

const skip = missingForLan() || missingPrograms('nft');

async function open(t: TestContext, firewalled: readonly string[]) {
  const [lan, folder] = [await Lan.open(['a', 'b', 'c']), await temporaryFolder()];
  const started: RunningProcess[] = [];
  t.after(async () => {
    for (const each of [...started, lan, folder]) await each[Symbol.asyncDispose]();
  });
  for (const name of firewalled) lan.host(name).namespace.within(() => setFirewall(DESKTOP));
  const path = (...names: string[]) => join(folder.path, ...names);
  const run = (host: string, ...args: string[]) => {
    started.push(lan.run(host, 'env', [`XDG_DATA_HOME=${path(host)}`, SWARMKEEPER, ...args, '--json']));
    return started.at(-1)!;
  };
  await mkdir(path('lesson'));
  return {
    lan,
    path,
    run,
    async share(version: number, ...args: string[]) {
      await writeFile(path('lesson/task.txt'), `task ${version}`);
      const process = run('a', 'share', path('lesson'), ...args);
      await process.until('it shares', () => process.jsonLines.some(({ event }) => event === 'seeding'));
      return process;
    },
    follow(host: string, ...args: string[]) {
      const process = run(host, 'get', '--follow', 'lesson', '-o', path(`on-${host}`), ...args);
      const has = async (number: number) => {
        const isIt = ({ event, version }: Record<string, unknown>) => event === 'updated' && version === number;
        await process.until(`${host} has version ${number}`, () => process.jsonLines.some(isIt));
        assert.equal(await readFile(path(`on-${host}/lesson/task.txt`), 'utf8'), `task ${number}`);
      };
      return { process, has };
    },
  };
}

async function stop(process: RunningProcess): Promise<void> {
  process.kill('SIGINT');
  await process.ended();
}

test('versions pass three firewalls without a tracker, also from a follower to one that was off', {
  skip,
}, async (t) => {
  const place = await open(t, ['a', 'b', 'c']);
  const first = await place.share(1);
  const [b, c] = [place.follow('b'), place.follow('c')];
  await Promise.all([b.has(1), c.has(1)]);
  await Promise.all([stop(first), stop(c.process)]);
  const second = await place.share(2);
  await b.has(2);
  await stop(second);
  await place.follow('c').has(2);
});

test('versions reach a follower behind a firewall through a tracker, without multicast', { skip }, async (t) => {
  const place = await open(t, ['b']);
  await place.lan.separate({ block: 'groups' });
  await writeFile(place.path('key'), formatMemberKey(generateMemberKey()), { mode: 0o600 });
  const { address } = place.lan.host('c');
  const options = ['--host', address, '--key-file', place.path('key'), '--data', place.path('tracker')];
  const tracker = place.run('c', 'tracker', ...options);
  await tracker.until('it listens', () => tracker.jsonLines.some(({ event }) => event === 'listening'));
  const args = ['--tracker', `${address}:6969`];
  const first = await place.share(1, ...args);
  await tracker.until('the folder is listed', async () => {
    const reply = await fetch(`http://${address}:6969/api/v1/contents`);
    return (await reply.text()).includes('"lesson"');
  });
  const b = place.follow('b', ...args);
  await b.has(1);
  await stop(first);
  await place.share(2, ...args);
  await b.has(2);
});
