import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { connect, createServer } from 'node:net';
import { test } from 'node:test';
import { tunnelAgent } from './tunnel-agent.ts';

test('TLS reads an answer that arrives before the request has got its socket', async (t) => {
  const HANDSHAKE_FAILURE = Uint8Array.of(21, 3, 3, 0, 2, 2, 40);
  await using server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL('https://files.invalid/');
  const agent = tunnelAgent(url, async () => {
    const socket = connect(server.address().port, '127.0.0.1');
    const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
    accepted.on('error', () => {}).resume();
    accepted.write(HANDSHAKE_FAILURE);
    return socket;
  });
  await assert.rejects(once(get(url, { agent, signal: t.signal }), 'response'), /alert handshake failure/);
});
