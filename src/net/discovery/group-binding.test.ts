import assert from 'node:assert/strict';
import { createSocket, Socket } from 'node:dgram';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { describe, it, type TestContext } from 'node:test';
import { freePorts } from '../../../test/harness/free-ports.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { openDgramUdpSocket } from '../udp/dgram-udp-socket.ts';
import { enlargeBuffers } from '../udp/socket-buffers.ts';
import { listeningAddress, senderFilter } from './group-binding.ts';
import { isMulticast } from './multicast-interface.ts';
import { openMulticastSocket } from './multicast-socket.ts';

const host = '127.0.0.1';
const group = '239.255.77.73';
const broadcast = '127.255.255.255';
/** Belongs to another interface in these tests. */
const STRANGER = '127.0.1.1';

/** Makes real sockets refuse what that system refuses. */
function simulate(t: TestContext, platform: 'win32' | 'darwin'): void {
  t.mock.property(process, 'platform', platform);
  const { bind, send } = Socket.prototype;
  const refusal = Object.assign(new Error('refused'), { code: 'EADDRNOTAVAIL' });
  t.mock.method(Socket.prototype, 'bind', function (this: Socket, options: { address: string }) {
    // The loopback interface of macOS has no broadcast address.
    if (options.address === broadcast || (platform === 'win32' && isMulticast(options.address))) throw refusal;
    return bind.call(this, options);
  });
  t.mock.method(Socket.prototype, 'send', function (this: Socket, ...args: Parameters<Socket['send']>) {
    if (isMulticast(this.address().address)) throw refusal;
    send.apply(this, args);
  });
  const listed = (address: string) => [{ address, family: 'IPv4', cidr: `${address}/24` }];
  const interfaces = t.mock.method(os, 'networkInterfaces', () => ({ lo: listed(host), other: listed(STRANGER) }));
  syncBuiltinESMExports();
  t.after(() => {
    interfaces.mock.restore();
    syncBuiltinESMExports();
  });
}

async function send(text: string, from: string, to: string, port: number): Promise<void> {
  await using socket = createSocket('udp4');
  socket.bind({ address: from, port: 0 });
  await once(socket, 'listening');
  socket.setBroadcast(true);
  socket.setMulticastInterface(host);
  await new Promise((resolve) => socket.send(text, port, to, resolve));
}

/** Opens a socket of the tracker, and returns the texts that it receives. */
async function listen(t: TestContext, options: { port: number; group?: string; broadcast?: string }) {
  const socket = await openDgramUdpSocket({ host, ...options });
  t.after(() => socket.close());
  const texts: string[] = [];
  const { bytes, lengths, stride } = socket.received;
  socket.start((count) => {
    for (let slot = 0; slot < count; slot++) {
      texts.push(Buffer.from(bytes.subarray(slot * stride, slot * stride + lengths[slot])).toString());
    }
  });
  return texts;
}

for (const platform of ['win32', 'darwin'] as const) {
  describe(`with the refusals of ${platform}`, () => {
    it('a multicast socket sends and receives, but not from the networks of other interfaces', async (t) => {
      simulate(t, platform);
      const [port] = freePorts(1);
      const texts: string[] = [];
      const onDatagram = (datagram: Uint8Array) => texts.push(Buffer.from(datagram).toString());
      const socket = await openMulticastSocket({ group, port, host, onDatagram });
      t.after(() => socket.close());
      await send('stranger', STRANGER, STRANGER, port);
      socket.send(Buffer.from('member'));
      await waitFor('its own datagram', () => texts.includes('member'));
      assert.deepEqual(texts, ['member']);
    });

    for (const shared of [{ group }, { broadcast }]) {
      it(`a socket for ${Object.keys(shared)} hears its network, but not the networks of other interfaces`, async (t) => {
        simulate(t, platform);
        const [port] = freePorts(1);
        const texts = await listen(t, { port, ...shared });
        await send('stranger', STRANGER, STRANGER, port);
        await send('neighbour', host, Object.values(shared)[0], port);
        await waitFor('the neighbour', () => texts.includes('neighbour'));
        assert.deepEqual(texts, ['neighbour']);
      });
    }

    it("a group's socket takes the broadcasts, and leaves the rest to a client socket with the same port", async (t) => {
      simulate(t, platform);
      for (const [i, port] of freePorts(2).entries()) {
        // Instances start in any order.
        const early = i === 0 ? await listen(t, { port }) : undefined;
        const ofGroup = await listen(t, { port, group });
        const own = early ?? (await listen(t, { port }));
        for (const to of [group, broadcast, host]) await send(to, host, to, port);
        await waitFor('all three', () => own.length + ofGroup.length >= 3);
        assert.deepEqual([own, ofGroup.toSorted()], [[host], [broadcast, group]]);
      }
    });
  });
}

it('outside Linux, IPv6 groups use the wildcard address too, and senders may have a zone', (t) => {
  t.mock.property(process, 'platform', 'win32');
  assert.equal(listeningAddress('ff15::efc0:988f'), '::');
  assert.deepEqual(['::1', '::1%1', '127.0.0.9', '2001:db8::1'].map(senderFilter('::1')), [true, true, true, false]);
});

it('a socket gets the largest buffer that is allowed if larger ones are refused, as on macOS', () => {
  let size = 0;
  const set = (bytes: number) => {
    if (bytes > 7_000_000) throw new Error('ENOBUFS');
    size = bytes;
  };
  enlargeBuffers({ setRecvBufferSize: set, setSendBufferSize: set } as Socket);
  assert.equal(size, 4 << 20);
});
