import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { registerHooks } from 'node:module';
import type { AddressInfo, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { MemoryLog } from '../../../../test/harness/memory-log.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { DEFAULTS, type WebSocketSettings } from '../../base/configuration.ts';
import { COUNTER, newCounters } from '../../base/counters.ts';
import type { Judge } from './admission.ts';
import { PING_MS, SILENCE_MS } from './browser-socket.ts';
import { MAX_MESSAGE_BYTES } from './client-messages.ts';
import { Switchboard } from './switchboard.ts';
import { announceOf, FILM, idOf } from './testing/test-browsers.ts';
import { TestSocket } from './testing/test-socket.ts';
import { WebSocketFrontEnd } from './websocket-front-end.ts';
import { EXPIRY_MS } from './websocket-limits.ts';

/** Serves real sockets with a clock that only `pass` advances. The path of a request names its client. */
async function serve(t: TestContext, settings: Partial<WebSocketSettings> = {}) {
  const realNow = performance.now;
  let now = 0;
  // A mock would record each of the many calls.
  performance.now = () => now;
  t.mock.timers.enable({ apis: ['setInterval'] });
  const judge: Judge = { readBarrier: async () => {}, judge: async () => ({ denied: [] }) };
  const counters = newCounters();
  const log = Object.assign(new MemoryLog('one'), { claimMessages() {} });
  const errors: string[] = [];
  const logger = { error: (message: unknown) => void errors.push(String(message)) };
  const frontEnd = new WebSocketFrontEnd({ ...DEFAULTS.webSockets, ...settings, log, judge, counters, logger });
  const accepted: Socket[] = [];
  const server = createServer().on('upgrade', (request, _socket, head) => {
    const { socket, url } = request;
    accepted.push(socket);
    void frontEnd.accept({ request, socket, head, client: url!.slice(1) || undefined });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    performance.now = realNow;
    frontEnd.close();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return {
    frontEnd,
    judge,
    counters,
    accepted,
    errors,
    open: (client = '192.0.2.1', options = {}) => TestSocket.open(`ws://127.0.0.1:${port}/${client}`, options),
    pass(ms: number) {
      now += ms;
      t.mock.timers.tick(1_000);
    },
  };
}

test('only pages of the named sites may connect, and nobody if no site is named', async (t) => {
  await t.test('one site', async (t) => {
    const { open } = await serve(t, { origins: ['https://films.example'] });
    await open(undefined, { origin: 'https://films.example' });
    await open();
    for (const origin of ['http://films.example', 'https://films.example.org', 'null']) {
      await assert.rejects(open(undefined, { origin }), /403/);
    }
    await assert.rejects(open(''), /400/);
  });
  await t.test('none', async (t) => assert.rejects((await serve(t, { origins: [] })).open(), /403/));
});

test('a source has a limited number of sockets, and gets their places back', async (t) => {
  const { open, frontEnd } = await serve(t, { socketsPerSource: 2 });
  const first = await open('2001:db8::1');
  await open('2001:db8::2');
  await assert.rejects(open('2001:db8::3'), /429/);
  await open('2001:db8:0:1::1');
  await first.ask(announceOf('first'));
  first.socket.terminate();
  await waitFor('the end of the socket', () => frontEnd.sockets === 2);
  assert.equal(frontEnd.peers, 0);
  await open('2001:db8::3');
});

test('a source that sends too much is not read until it has waited, and others are', async (t) => {
  const { open, pass, accepted, counters } = await serve(t, { socketsPerSource: 2 });
  const hasty = await open();
  // The allowance is 64 units.
  await hasty.ask({ action: 'scrape', info_hash: Array(64).fill(FILM) });
  assert.ok(accepted[0].isPaused());
  hasty.send(announceOf('hasty'));
  await assert.rejects(open(), /429/);
  await (await open('192.0.2.2')).ask(announceOf('other'));
  assert.equal(counters[COUNTER.websocketAnnounces], 1);
  pass(1_000);
  assert.equal((await hasty.next('interval')).incomplete, 2);
});

test('a wrong message gets a reason, and one that is too long ends the connection', async (t) => {
  const client = await (await serve(t)).open();
  for (const text of ['', 'null', '[]', '{"action":"stats"}', '{"action":"scrape"}', '['.repeat(60_000)]) {
    client.socket.send(text);
    assert.match(String((await client.next('failure reason')).action), /^(announce|scrape)$/);
  }
  for (const fields of [{ peer_id: '€'.repeat(20) }, { offers: 1 }, { offers: [null] }, { answer: {} }]) {
    const reply = await client.ask(announceOf('a', 0, fields));
    assert.deepEqual([reply.info_hash, typeof reply['failure reason']], [FILM, 'string']);
  }
  assert.equal((await client.ask(announceOf('a'))).incomplete, 1);
  client.socket.send('x'.repeat(MAX_MESSAGE_BYTES + 1));
  assert.equal(await waitFor('the end', () => client.closeCode), 1009);
});

test('messages of every form of length arrive whole', async (t) => {
  const { open } = await serve(t);
  const [receiver, sender] = [await open(), await open()];
  await receiver.ask(announceOf('receiver'));
  const [before, after] = JSON.stringify(announceOf('sender', 1)).split('v=0');
  // Each invalid byte becomes three, so the last offers are longer than 64 KiB.
  for (const count of [0, 21_700, 21_800, 40_000]) {
    sender.socket.send(Buffer.concat([Buffer.from(before), Buffer.alloc(count, 0xff), Buffer.from(after)]));
    const { offer } = await receiver.next('offer');
    assert.deepEqual(offer, { type: 'offer', sdp: `${'\ufffd'.repeat(count)}\r\ns=sender é 0\r\n` });
  }
});

test('a client that answers no ping is dropped, and one that stops announcing later', async (t) => {
  const { open, pass, frontEnd } = await serve(t);
  const [gone, idle] = [await open(undefined, { autoPong: false }), await open()];
  await gone.ask(announceOf('gone'));
  for (let waited = 0; waited <= SILENCE_MS; waited += PING_MS) {
    pass(PING_MS);
    await once(idle.socket, 'ping');
    // Its pong arrives before this.
    idle.socket.ping();
    await once(idle.socket, 'pong');
  }
  await waitFor('the end of the silent client', () => frontEnd.sockets === 1 && frontEnd.peers === 0);
  const closed = once(idle.socket, 'close');
  for (let waited = 0; idle.closeCode === undefined; waited += PING_MS) {
    assert.ok(waited <= EXPIRY_MS);
    pass(PING_MS);
    idle.socket.ping();
    await Promise.race([once(idle.socket, 'pong'), closed]);
  }
  assert.equal(idle.closeCode, 1000);
});

test('offers to a client that does not read are dropped, and it keeps its connection', async (t) => {
  const { open, counters, accepted } = await serve(t, { socketsPerSource: 1e6 });
  const [slow, sender] = [await open(), await open('192.0.2.2')];
  await slow.ask(announceOf('slow'));
  slow.socket.pause();
  const offers = [{ offer_id: idOf('offer'), offer: { sdp: 'x'.repeat(60_000) } }];
  while (counters[COUNTER.websocketDropped] < 3) await sender.ask(announceOf('sender', 0, { offers }));
  assert.ok(accepted[0].writableLength < 400_000);
  slow.socket.resume();
  assert.equal((await slow.ask(announceOf('slow'))).incomplete, 2);
});

test('pongs do not pile up for a client that does not read', async (t) => {
  const { open, accepted, counters } = await serve(t, { socketsPerSource: 1e6 });
  const client = await open();
  // As if the buffers of the kernel were full.
  accepted[0].cork();
  for (let count = 0; count < 2_000; count++) client.socket.ping();
  client.send(announceOf('client'));
  await waitFor('the announce', () => counters[COUNTER.websocketAnnounces] === 1);
  assert.ok(accepted[0].writableLength < 1_000);
  accepted[0].uncork();
  assert.equal((await client.next('interval')).incomplete, 1);
});

test('a starting instance answers only when it has caught up, in order, and not for sockets that have closed', async (t) => {
  const { open, judge, frontEnd } = await serve(t);
  const caughtUp = Promise.withResolvers<void>();
  const readBarrier = t.mock.method(judge, 'readBarrier', () => caughtUp.promise);
  readBarrier.mock.mockImplementationOnce(() => Promise.reject(new Error('no master')));
  const [leaving, staying] = [await open(), await open()];
  leaving.send(announceOf('leaving'));
  leaving.socket.close();
  for (const event of ['started', 'stopped']) staying.send(announceOf('staying', 0, { event }));
  await waitFor('the second attempt', () => readBarrier.mock.callCount() === 2 && frontEnd.sockets === 1);
  assert.deepEqual(staying.inbox, []);
  caughtUp.resolve();
  assert.equal((await staying.next('interval')).incomplete, 1);
  assert.equal((await staying.next('interval')).incomplete, 0);
});

test('if the library cannot be loaded, browsers are refused and the log says why, once', async (t) => {
  const { open, errors } = await serve(t);
  const hooks = registerHooks({
    resolve: (specifier, context, next) => next(specifier === 'ws' ? 'missing-ws' : specifier, context),
  });
  t.after(() => hooks.deregister());
  await assert.rejects(open(), /503/);
  await assert.rejects(open(), /503/);
  assert.equal(errors.length, 1);
  assert.match(errors[0], /^cannot serve WebSocket: .*missing-ws/);
});

test('the timer runs only while there are browsers', async (t) => {
  const { mock: turns } = t.mock.method(Switchboard.prototype, 'turn');
  const { open, pass, frontEnd } = await serve(t);
  pass(1_000);
  assert.equal(turns.callCount(), 0);
  const browser = await open();
  pass(1_000);
  assert.equal(turns.callCount(), 1);
  browser.socket.terminate();
  await waitFor('the end of the socket', () => frontEnd.sockets === 0);
  for (let i = 0; i < 5; i++) pass(60_000);
  assert.equal(turns.callCount(), 2, 'one more turn forgets the source');
});
