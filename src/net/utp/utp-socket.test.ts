import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Packet, RESET, readPacket, STATE, SYN, writeHeader } from './packet.ts';
import { MAX_STREAMS, UtpSocket } from './utp-socket.ts';
import type { UtpStream } from './utp-stream.ts';

const HOST = '127.0.0.1';

async function listening(t: TestContext) {
  const socket = await UtpSocket.open(HOST, 0);
  const accepted: UtpStream[] = [];
  const received: Buffer[] = [];
  socket.accept = (stream) => {
    accepted.push(stream);
    stream.start({
      data: (bytes, from, to) => received.push(Buffer.from(bytes.slice(from, to))),
      read: () => {},
      flushed: () => {},
      closed: () => {},
    });
  };
  t.after(() => {
    for (const stream of accepted) stream.close();
    socket.accept = undefined;
  });
  return { socket, accepted, received };
}

async function stranger(t: TestContext): Promise<Socket> {
  const socket = createSocket('udp4');
  t.after(() => socket.close());
  socket.bind(0, HOST);
  await once(socket, 'listening');
  return socket;
}

function header(type: number, id: number, seq: number, ack: number): Uint8Array {
  const bytes = new Uint8Array(20);
  writeHeader(bytes, 0, type, id, 1, 0, 100_000, seq, ack);
  return bytes;
}

async function reply(socket: Socket): Promise<Packet> {
  const [bytes] = await once(socket, 'message');
  const packet = new Packet();
  assert.ok(readPacket(bytes, 0, bytes.length, packet));
  return packet;
}

async function exchanges(t: TestContext, port: number, received: Buffer[]): Promise<void> {
  const own = await UtpSocket.open(HOST, 0);
  const stream = own.connect(HOST, port);
  t.after(() => stream.close());
  assert.equal(await stream.ready, 'open');
  const text = `hello ${port}`;
  stream.write([Buffer.from(text)]);
  await waitFor('the text', () => Buffer.concat(received).toString().includes(text));
}

describe('A uTP socket', () => {
  it('keeps nothing for a request until the peer confirms the answer', async (t) => {
    const { socket, accepted, received } = await listening(t);
    const flood = await stranger(t);
    for (let i = 0; i < 20_000; i++) {
      flood.send(header(SYN, i, i * 7, 0), socket.port, HOST);
      if (i % 500 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    await exchanges(t, socket.port, received);
    assert.equal(accepted.length, 1);

    const peer = await stranger(t);
    peer.send(header(SYN, 500, 65_535, 0), socket.port, HOST);
    const answer = await reply(peer);
    assert.deepEqual([answer.type, answer.connectionId, answer.ack], [STATE, 500, 65_535]);
    peer.send(header(STATE, 501, 0, answer.seq - 1), socket.port, HOST);
    while (accepted.length < 2) await new Promise((resolve) => setTimeout(resolve, 2));
    assert.deepEqual([accepted[1].host, accepted[1].port], [HOST, peer.address().port]);
  });

  it('accepts a peer after a stranger at the same address left as many closed connections as there are places', async (t) => {
    const { socket, accepted, received } = await listening(t);
    const accept = socket.accept!;
    socket.accept = (stream) => {
      accept(stream);
      stream.close();
    };
    const flood = await stranger(t);
    const packet = new Packet();
    flood.on('message', (bytes) => {
      // It confirms the answers to its requests, and ignores that we close the connections.
      if (!readPacket(bytes, 0, bytes.length, packet) || packet.type !== STATE) return;
      flood.send(header(STATE, packet.connectionId + 1, packet.ack + 1, packet.seq - 1), socket.port, HOST);
    });
    let id = 0;
    await waitFor('the connections of the stranger', () => {
      for (const end = id + 100; id < end; id += 2) flood.send(header(SYN, id, 1, 0), socket.port, HOST);
      return accepted.length >= MAX_STREAMS;
    });
    socket.accept = accept;
    await exchanges(t, socket.port, received);
  });

  it('refuses packets that belong to no connection, and ignores everything that is not uTP', async (t) => {
    const { socket, accepted, received } = await listening(t);
    const peer = await stranger(t);
    for (let i = 0; i < 1_000; i++) peer.send(randomBytes(i), socket.port, HOST);
    await exchanges(t, socket.port, received);
    const other = await stranger(t);
    other.send(header(STATE, 9, 50, 1_234), socket.port, HOST);
    const answer = await reply(other);
    assert.deepEqual([answer.type, answer.connectionId, answer.ack], [RESET, 9, 50]);
    // One of 65,536 random packets looks like a confirmation.
    assert.ok(accepted.length <= 2);
  });

  it('sends no datagram that other clients would cut off, even if the device carries longer ones', async (t) => {
    const { socket, received } = await listening(t);
    const stream = (await UtpSocket.open(HOST, 0)).connect(HOST, socket.port);
    t.after(() => stream.close());
    await stream.ready;
    const BYTES = 3_000_000;
    stream.write([new Uint8Array(BYTES)]);
    while (received.reduce((sum, { length }) => sum + length, 0) < BYTES) {
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    assert.equal(stream.connection.sender.packetBytes, 1_472 - 20);
  });

  it('lets the process exit once its connections are closed', () => {
    const code = `
      const { UtpSocket } = await import(${JSON.stringify(join(import.meta.dirname, 'utp-socket.ts'))});
      const far = await UtpSocket.open('${HOST}', 0);
      far.accept = (stream) => stream.start({ data() {}, read() {}, flushed() {}, closed() { far.accept = undefined; } });
      const stream = (await UtpSocket.open('${HOST}', 0)).connect('${HOST}', far.port);
      stream.start({ data() {}, read() {}, flushed() {}, closed() {} });
      stream.write([Buffer.from('bye')]);
      console.log(await stream.ready);
      stream.close();`;
    const args = ['--input-type=module', '--eval', code];
    assert.equal(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 }), 'open\n');
  });
});
