import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createConnection } from 'node:net';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { createHttpServer } from '../http-server.ts';
import { appOf } from '../testing/test-app.ts';
import { passWebSockets } from './websocket-upgrades.ts';

const get = (path: string, headers = '') => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;
const UPGRADE = get('/announce', 'Connection: Upgrade\r\nUpgrade: websocket\r\n');

test('a connection becomes a WebSocket only if no reply waits for it, so that every reply ends', async (t) => {
  let upgrades = 0;
  const tracker = new MemoryTracker();
  tracker.acceptWebSocket = ({ socket }) => {
    upgrades++;
    socket.destroy();
  };
  const app = await appOf(tracker, { hasFullScrape: true });
  const server = createHttpServer().on('request', app.routing);
  passWebSockets(server, tracker, new TrustedProxies([], assert.fail));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const [hasty, patient] = [0, 1].map(() => createConnection(port, '127.0.0.1').on('error', () => {}));
  t.after(() => {
    for (const socket of [hasty, patient]) socket.destroy();
    server.close();
    return app.close();
  });
  const warn = t.mock.method(process, 'emitWarning');
  const replies = { begun: 0, ended: 0 };
  server.on('request', (_, response) => {
    replies.begun++;
    response.once('close', () => replies.ended++);
  });

  hasty.write(get('/api/v1/events') + get('/scrape') + UPGRADE);
  await waitFor('the third request', () => replies.begun + upgrades === 3);
  assert.equal(upgrades, 0);
  hasty.resetAndDestroy();
  await waitFor('the end of all replies', () => replies.ended === 3);

  patient.write(get('/scrape'));
  await once(patient, 'data');
  await waitFor('the end of the reply', () => replies.ended === 4);
  patient.write(UPGRADE);
  await waitFor('the upgrade', () => upgrades === 1);
  assert.equal(warn.mock.callCount(), 0);
});
