import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { setFirewall } from './firewall.ts';
import { Lan } from './lan.ts';

type Firewalls = Partial<Record<'a' | 'b', readonly string[]>>;

/** Opens a network in which the machine a shares big.iso, and b gets it. The machine c is free for other roles. */
export async function openMachines(t: TestContext, firewalls: Firewalls = {}) {
  const [lan, folder] = [await Lan.open(['a', 'b', 'c']), await temporaryFolder()];
  const started: RunningProcess[] = [];
  t.after(async () => {
    for (const each of [...started, lan, folder]) await each[Symbol.asyncDispose]();
  });
  for (const [name, rules] of Object.entries(firewalls)) lan.host(name).namespace.within(() => setFirewall(rules));
  const path = (...names: string[]) => join(folder.path, ...names);
  const run = (host: string, ...args: string[]) => {
    started.push(lan.run(host, 'env', [`XDG_DATA_HOME=${path(host)}`, SWARMKEEPER, ...args, '--json']));
    return started.at(-1)!;
  };
  const bytes = randomBytes(300_000);
  await writeFile(path('big.iso'), bytes);
  await writeFile(path('key'), formatMemberKey(generateMemberKey()), { mode: 0o600 });
  let downloads = 0;
  return {
    lan,
    path,
    run,
    async share(...args: string[]) {
      const process = run('a', 'share', path('big.iso'), ...args);
      const isIt = ({ event, name }: Record<string, unknown>) => event === 'seeding' && name === 'big.iso';
      const { sha1, port } = await process.until('it shares', () => process.jsonLines.find(isIt));
      return { process, sha1: String(sha1), port };
    },
    /** Expects the file, and no warning. */
    async gets(...args: string[]) {
      const output = path(`got-${downloads++}`);
      const { code, stderr } = await run('b', 'get', ...args, '-o', output, '--no-seed').ended();
      assert.deepEqual([code, stderr], [0, '']);
      assert.deepEqual(await readFile(join(output, 'big.iso')), bytes);
    },
    async tracker(host: string, ...args: string[]) {
      const process = run(host, 'tracker', '--key-file', path('key'), '--data', path(`tracker-${host}`), ...args);
      await said(process, 'listening');
      return process;
    },
    async trackerLists(address: string) {
      await waitFor('the tracker of the network to list it', async () => {
        const reply = await fetch(`http://${address}:6969/api/v1/contents`);
        return (await reply.text()).includes('big.iso');
      });
    },
    /** Leaves the machines only these IPv6 addresses, with their numbers at the end. */
    onlyIpv6(...prefixes: string[]) {
      for (const [i, name] of lan.names.entries()) {
        lan.ip(
          name,
          'addr flush dev eth0',
          ...prefixes.map((prefix) => `addr add ${prefix}${i + 1}/64 dev eth0 nodad`),
        );
      }
    },
  };
}

/** Waits for an event of `--json`. */
export function said(process: RunningProcess, wanted: string) {
  return process.until(`it says ${wanted}`, () => process.jsonLines.find(({ event }) => event === wanted));
}
