import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { freePorts } from '../../../../test/harness/free-ports.ts';
import { hasBatchedCalls } from '../../../net/platform.ts';
import { Scope } from '../../../runtime/scope.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { AVOID_MS, EitherPeerTransport, REMEMBER_MS } from './either-peer-transport.ts';
import { openPeerTransport } from './open-peer-transport.ts';
import { peerTransportConformance } from './peer-transport.conformance.ts';
import { type PeerLink, type PeerTransport, PeerTransportError } from './peer-transport.ts';
import { TcpPeerTransport } from './tcp-peer-transport.ts';
import { MemoryPeerNetwork } from './testing/memory-peer-transport.ts';
import { UtpPeerTransport } from './utp-peer-transport.ts';

const scope = Scope.root();
const stub = (transport: string) => ({ connect: async () => ({ transport }) }) as unknown as PeerTransport;

for (const host of ['127.0.0.1', '::1']) {
  peerTransportConformance(`Peers over TCP on ${host}`, () => ({
    near: new TcpPeerTransport(),
    far: new TcpPeerTransport(),
    host,
  }));
}

for (const host of ['127.0.0.1', '::1']) {
  peerTransportConformance(`Peers over uTP on ${host}`, () => ({
    near: new UtpPeerTransport(),
    far: new UtpPeerTransport(),
    host,
  }));
}

peerTransportConformance('Peers over TCP or uTP', () => ({
  near: openPeerTransport('both', scope),
  far: openPeerTransport('both', scope),
  host: '127.0.0.1',
}));

peerTransportConformance('Peers in memory', () => {
  const network = new MemoryPeerNetwork();
  return { near: network.transport('near'), far: network.transport('far'), host: 'far' };
});

describe('A peer over TCP', { skip: !hasBatchedCalls }, () => {
  it('accepts a crowd that waits in one turn of the event loop', async (t) => {
    const transport = new TcpPeerTransport();
    const accepted: PeerLink[] = [];
    const firstTurn = Promise.withResolvers<number>();
    const listener = await transport.listen('127.0.0.1', 0, (link) => {
      accepted.push(link);
      setImmediate(() => firstTurn.resolve(accepted.length));
    });
    t.after(() => listener.close());
    const links = await Promise.all(Array.from({ length: 10 }, () => transport.connect(listener)));
    const count = await firstTurn.promise;
    for (const link of [...links, ...accepted]) link.close();
    assert.equal(count, links.length);
  });

  it('reads all but the beginning of a long block straight into its place, without a copy', async (t) => {
    const transport = new TcpPeerTransport();
    const block = Buffer.alloc(8 * 1024 * 1024, 'bytes');
    const heard = Buffer.alloc(block.length);
    let at = 0;
    let filled = 0;
    const listener = await transport.listen('127.0.0.1', 0, (link) => {
      t.after(() => link.close());
      link.start({
        chunk: (bytes) => {
          heard.set(bytes, at);
          at += bytes.length;
        },
        target: () => (at === 0 ? undefined : heard.subarray(at)),
        filled: (count) => {
          at += count;
          filled += count;
        },
        drained: () => {},
        closed: () => {},
      });
    });
    t.after(() => listener.close());
    const link = await transport.connect({ host: '127.0.0.1', port: listener.port });
    t.after(() => link.close());
    link.start({ chunk: () => {}, drained: () => {}, closed: () => {} });
    link.write([block]);
    while (at < block.length) await new Promise((resolve) => setImmediate(resolve));
    assert.ok(heard.equals(block));
    // The native calls are loaded only after the first mebibyte, which Node reads.
    assert.ok(filled > block.length / 2, `${filled} bytes`);
  });
});

describe('A peer that speaks both TCP and uTP', { concurrency: true }, () => {
  for (const only of ['tcp', 'utp'] as const) {
    it(`connects to a peer that speaks only ${only}, and remembers that`, async (t) => {
      const far = openPeerTransport(only, scope);
      const links: PeerLink[] = [];
      // No other process may use the port of the same number with the other transport.
      const [port] = freePorts(1);
      const listener = await far.listen('127.0.0.1', port, (link) => links.push(link));
      t.after(() => listener.close());
      const tried: string[] = [];
      const recorded = (name: 'tcp' | 'utp'): PeerTransport => {
        const inner = openPeerTransport(name, scope);
        return {
          connect: (...args) => {
            tried.push(name);
            return inner.connect(...args);
          },
          listen: (...args) => inner.listen(...args),
        };
      };
      const near = new EitherPeerTransport({ tcp: recorded('tcp'), utp: recorded('utp') }, scope);
      for (const first of ['tcp', only]) {
        tried.length = 0;
        const link = await near.connect({ host: '127.0.0.1', port: listener.port });
        links.push(link);
        assert.deepEqual([tried[0], link.transport], [first, only]);
      }
      for (const link of links) link.close();
    });
  }

  it('keeps to TCP if this process stalled while the connection was being opened', async (t) => {
    const listener = await new TcpPeerTransport().listen('127.0.0.1', 0, (link) => link.close());
    t.after(() => listener.close());
    const utp = new UtpPeerTransport();
    const triedUtp = t.mock.method(utp, 'connect');
    const near = new EitherPeerTransport({ tcp: new TcpPeerTransport(), utp }, scope);
    const endpoint = { host: '127.0.0.1', port: listener.port };
    near.admit(endpoint);
    // The timers are next after this phase of the event loop.
    await new Promise(setImmediate);
    const connecting = near.connect(endpoint);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
    const link = await connecting;
    link.close();
    assert.deepEqual([link.transport, triedUtp.mock.callCount()], ['tcp', 0]);
  });

  it('waits a second for a peer that does not answer, then tries the other transport', async (t) => {
    const network = new MemoryPeerNetwork();
    const silent = network.transport('silent');
    const answering = network.transport('answering');
    const listener = await answering.listen('far', 1, () => {});
    t.after(() => listener.close());
    const never: PeerTransport = {
      connect: (_, { signal } = {}) =>
        new Promise((_, reject) => {
          signal?.addEventListener('abort', () => reject(new PeerTransportError('ABORTED', 'cancelled')));
        }),
      listen: silent.listen,
    };
    const { scope, clock } = testScope(t);
    const triedTcp = t.mock.method(answering, 'connect');
    const connecting = new EitherPeerTransport({ tcp: answering, utp: never }, scope).connect({ host: 'far', port: 1 });
    await clock.advance(999);
    assert.equal(triedTcp.mock.callCount(), 0);
    await clock.advance(1);
    (await connecting).close();
  });

  it('returns to TCP after uTP has won once, however often it connects meanwhile', async (t) => {
    const { scope, clock } = testScope(t);
    const tcp = stub('tcp');
    t.mock.method(tcp, 'connect', () => Promise.reject(new PeerTransportError('UNREACHABLE', 'lost')), { times: 1 });
    const near = new EitherPeerTransport({ tcp, utp: stub('utp') }, scope);
    for (const expected of ['utp', 'utp', 'tcp']) {
      const connecting = near.connect({ host: '10.0.0.1', port: 1 });
      await clock.advance(0.6 * REMEMBER_MS);
      assert.equal((await connecting).transport, expected);
    }
  });

  it('avoids a transport that delivered nothing, but only for a while', async (t) => {
    const { scope, clock } = testScope(t);
    const near = new EitherPeerTransport({ tcp: stub('tcp'), utp: stub('utp') }, scope);
    const endpoint = { host: '10.0.0.1', port: 1 };
    near.avoid(endpoint, 'tcp');
    assert.equal((await near.connect(endpoint)).transport, 'utp');
    clock.tick(AVOID_MS);
    assert.equal((await near.connect(endpoint)).transport, 'tcp');
    assert.equal(clock.pendingTimers, 0);
  });
});
