import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { startTracker } from '../start-tracker.ts';

const HOST = '127.0.0.1';
/** Reserved for documentation (RFC 5737), so no machine has it. */
const NOBODYS_ADDRESS = '192.0.2.1';

/** Binds a port until the test ends, for only one of the protocols. */
async function takePort(t: TestContext, protocol: 'udp' | 'tcp'): Promise<number> {
  const socket = protocol === 'udp' ? createSocket('udp4').bind(0, HOST) : createServer().listen(0, HOST);
  t.after(() => socket.close());
  await once(socket, 'listening');
  return (socket.address() as AddressInfo).port;
}

test('an instance that cannot listen never becomes visible to the other members', async (t) => {
  const folder = temporaryFolder();
  const { cluster, group, memberGroup } = testNetwork();
  const start = async (name: string, { hosts = [HOST], port = 0, memberPort = 0 }) => {
    const tracker = await startTracker({
      ...DEFAULTS,
      member: {
        ...DEFAULTS.member,
        cluster,
        name,
        folder: join(folder, name),
        network: { transport: 'lan', host: HOST, port: memberPort, group: memberGroup },
        // The others would found clusters of their own if they did not hear of the first one immediately.
        expect: name === 'first' ? 1 : 2,
      },
      listening: { ...DEFAULTS.listening, hosts, port, group },
    });
    t.after(() => tracker.close());
    return tracker;
  };
  const first = await start('first', {});
  const seen = new Set<string>();
  first.onStatus(({ members }) => {
    for (const { name } of members) seen.add(name);
  });

  const udp = await takePort(t, 'udp');
  const tcp = await takePort(t, 'tcp');
  await assert.rejects(start('no-udp', { port: udp }), { code: 'EADDRINUSE' });
  await assert.rejects(start('no-tcp', { port: tcp }), { code: 'EADDRINUSE' });
  await assert.rejects(start('no-address', { hosts: [HOST, NOBODYS_ADDRESS] }), { code: 'EADDRNOTAVAIL' });
  await assert.rejects(start('no-member-port', { memberPort: first.memberPort }), { code: 'EADDRINUSE' });

  // The members become visible in the order in which they started.
  await start('second', {});
  await waitFor('the second member', () => seen.has('second'));
  assert.deepEqual([...seen].toSorted(), ['first', 'second']);
});
