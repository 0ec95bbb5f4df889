import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeProxyHeader } from '../../../../test/harness/proxy-header.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { mayBeUnfinished } from './http-request-head.ts';
import {
  HEAD_MS,
  MAX_UNFINISHED,
  MAX_UNFINISHED_PER_SOURCE,
  UnfinishedRequests,
  type UnservedConnection,
} from './unfinished-requests.ts';

class TestConnection implements UnservedConnection {
  readonly host: string;
  ended: string | undefined;
  #came: Uint8Array | null = new Uint8Array(0);
  #onReadable: (() => void) | undefined;

  constructor(host = '192.0.2.1') {
    this.host = host;
  }

  /** @param text null if the client closes its side */
  send(text: string | null): void {
    this.#came = text === null ? null : Buffer.from(text, 'latin1');
    this.#onReadable?.();
  }

  get isWatched(): boolean {
    return this.#onReadable !== undefined;
  }

  receive(): Uint8Array | null {
    const came = this.#came;
    this.#came = came && new Uint8Array(0);
    return came;
  }

  watch(onReadable: () => void): void {
    this.#onReadable = onReadable;
  }

  unwatch(): void {
    this.#onReadable = undefined;
  }

  end(reply: string): void {
    this.ended = reply;
  }
}

const proxies = new TrustedProxies(['198.51.100.1']);

function waitingRoom() {
  const served: string[] = [];
  const unfinished = new UnfinishedRequests<TestConnection>(proxies, ({ host }, head, reported = host) =>
    served.push(`${reported} ${Buffer.from(head).toString('latin1')}`),
  );
  const enter = (host?: string, head = '') => {
    const client = new TestConnection(host);
    unfinished.take(client, Buffer.from(head, 'latin1'));
    return client;
  };
  return { unfinished, served, enter };
}

test('a request is complete with its empty line, and data that is not HTTP is not held', () => {
  const heads = ['', 'G', 'GET /x', 'GET /x HTTP/1.1\r\nHost: x\r\n', 'GET /x HTTP/1.1\r\n\r'];
  for (const head of heads) assert.equal(mayBeUnfinished(Buffer.from(head)), true, JSON.stringify(head));
  const others = [
    'GET / HTTP/1.1\r\n\r\n',
    'GET / HTTP/1.1\n\n',
    '\x16\x03\x01',
    'get /',
    'x'.repeat(9_000),
    `GET /${'x'.repeat(9_000)}`,
  ];
  for (const head of others) assert.equal(mayBeUnfinished(Buffer.from(head)), false, JSON.stringify(head.slice(0, 30)));
});

test('a request that arrives byte by byte is served once it is complete', () => {
  const { unfinished, served, enter } = waitingRoom();
  const client = enter(undefined, 'GE');
  for (const byte of 'T /announce HTTP/1.1\r\n\r\n') client.send(byte);
  assert.deepEqual(served, ['192.0.2.1 GET /announce HTTP/1.1\r\n\r\n']);
  assert.deepEqual([unfinished.size, client.isWatched, client.ended], [0, false, undefined]);
});

test('a client that closes its side or never finishes is disconnected, in the latter case with the reason', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { unfinished, served, enter } = waitingRoom();
  const [gone, slow] = [enter(), enter()];
  gone.send(null);
  assert.equal(gone.ended, '');
  t.mock.timers.tick(HEAD_MS - 1);
  slow.send('GET ');
  assert.equal(slow.ended, undefined);
  t.mock.timers.tick(1);
  assert.match(slow.ended ?? '', /^HTTP\/1\.1 408 /);
  assert.deepEqual([unfinished.size, served], [0, []]);
});

test('an address with too many connections loses its own oldest ones, and new clients are always accepted', () => {
  const { unfinished, served, enter } = waitingRoom();
  const crowd = Array.from({ length: MAX_UNFINISHED_PER_SOURCE + 5 }, () => enter());
  assert.deepEqual(
    crowd.map(({ ended }) => ended === undefined),
    crowd.map((_, i) => i >= 5),
  );
  for (let i = 0; i < 2 * MAX_UNFINISHED; i++) enter(`2001:db8:0:${i.toString(16)}::1`);
  assert.equal(unfinished.size, MAX_UNFINISHED);
  enter('192.0.2.9').send('GET / HTTP/1.1\r\n\r\n');
  assert.equal(served.length, 1);
  unfinished.close();
  assert.equal(unfinished.size, 0);
});

test('a trusted proxy names the client before the request, in any number of parts; others cannot', () => {
  const request = 'GET / HTTP/1.1\r\n\r\n';
  const client = '192.0.2.7';
  for (const version of [1, 2] as const) {
    const header = Buffer.from(encodeProxyHeader(version, client)).toString('latin1');
    const { served, enter } = waitingRoom();
    enter('198.51.100.1', header + request);
    const slow = enter('198.51.100.1');
    for (const byte of header + request) slow.send(byte);
    const encrypted = enter('198.51.100.1', header);
    encrypted.send('\x16\x03\x01');
    assert.deepEqual(served, [`${client} ${request}`, `${client} ${request}`, `${client} \x16\x03\x01`]);
    enter('198.51.100.2', `${header}${request}`);
    assert.match(served[3], /^198\.51\.100\.2 (?:PROXY|\r\n\r\n\0)/, 'the HTTP server will refuse this');
  }
});

test('a trusted proxy that does not name the client is reported itself, so that nobody counts as a program on its machine', () => {
  for (const version of [1, 2] as const) {
    const reports: unknown[] = [];
    const unfinished = new UnfinishedRequests<TestConnection>(proxies, (_client, _head, reported) =>
      reports.push(reported),
    );
    const request = Buffer.from('GET / HTTP/1.1\r\n\r\n');
    unfinished.take(new TestConnection('198.51.100.1'), Buffer.concat([encodeProxyHeader(version), request]));
    unfinished.take(new TestConnection('198.51.100.1'), request);
    assert.deepEqual(reports, ['198.51.100.1', undefined]);
  }
});
