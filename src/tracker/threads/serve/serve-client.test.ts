import { join } from 'node:path';
import { test } from 'node:test';
import { RawConnection } from '../../../../test/harness/raw-connection.ts';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { DEFAULTS } from '../../base/configuration.ts';
import { MAX_EARLY_CONNECTIONS } from '../../base/connections.ts';
import { startTracker } from '../../start-tracker.ts';

const HOST = '127.0.0.1';

test('connections that arrive before the API starts are closed if there are too many', async (t) => {
  const folder = temporaryFolder();
  const { cluster, memberGroup } = testNetwork();
  const tracker = await startTracker({
    ...DEFAULTS,
    member: {
      ...DEFAULTS.member,
      cluster,
      name: 'one',
      folder: join(folder, 'data'),
      network: { transport: 'lan', host: HOST, port: 0, group: memberGroup },
    },
    listening: { ...DEFAULTS.listening, hosts: [HOST], port: 0 },
  });
  t.after(() => tracker.close());
  await using stack = new AsyncDisposableStack();
  const connections: RawConnection[] = [];
  for (let i = 0; i <= MAX_EARLY_CONNECTIONS; i++) {
    const connection = stack.use(await RawConnection.open(tracker.clientPort));
    connection.send('GET / HTTP/1.1\r\nHost: tracker\r\n\r\n');
    connections.push(connection);
  }
  await waitFor('the last connection to be closed', () => connections.some(({ ended }) => ended));
});
