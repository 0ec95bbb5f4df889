import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { withTls } from '../encryption/testing/with-tls.ts';
import { openPeerTransport } from './open-peer-transport.ts';
import type { PeerLink, PeerLinkEvents } from './peer-transport.ts';

const HOST = '127.0.0.1';
const BUG = new RangeError('a bug');
const IDLE: PeerLinkEvents = { chunk() {}, drained() {}, closed() {} };

function fail(): never {
  throw BUG;
}

const FAULTS: Record<string, (link: PeerLink) => void> = {
  onLink: fail,
  chunk: (link) => link.start({ ...IDLE, chunk: fail }),
  done(link) {
    link.start(IDLE);
    link.write([Buffer.alloc(1)], fail);
  },
  closed(link) {
    link.start({ ...IDLE, closed: fail });
    link.close();
  },
};

function echo(link: PeerLink): void {
  link.start({ ...IDLE, chunk: (bytes) => link.write([Buffer.from(bytes)]) });
}

async function survive(t: TestContext, mode: 'tcp' | 'utp', hasTls: boolean): Promise<void> {
  const scope = Scope.root();
  t.after(() => scope.close());
  const logged = t.mock.method(scope.logger, 'error').mock;
  const open = () => (hasTls ? withTls(openPeerTransport(mode, scope), scope) : openPeerTransport(mode, scope));
  const handlers = [echo, ...Object.values(FAULTS)];
  const listener = await open().listen(HOST, 0, (link) => handlers.shift()!(link));
  scope.defer(() => listener.close());
  const near = open();
  const connect = async () => {
    const link = await near.connect({ host: HOST, port: listener.port });
    scope.defer(() => link.close());
    const events = { ...IDLE, chunk: t.mock.fn(), closed: t.mock.fn() };
    link.start(events);
    link.write([Buffer.alloc(1)]);
    return { link, chunks: events.chunk.mock, closes: events.closed.mock };
  };
  const bystander = await connect();
  await waitFor('the first echo', () => bystander.chunks.callCount() === 1);
  for (const name of Object.keys(FAULTS)) {
    logged.resetCalls();
    const { closes } = await connect();
    await waitFor(`the end after an error in ${name}`, () => closes.callCount() === 1 && logged.callCount() === 1);
    assert.deepEqual(logged.calls[0].arguments[0], { err: BUG });
  }
  bystander.link.write([Buffer.alloc(1)]);
  await waitFor('the second echo', () => bystander.chunks.callCount() === 2);
}

describe('An error in a callback of a link', () => {
  it('is logged, and ends only that link', async (t) => {
    const before = process.env.SWARMKEEPER_CRASH_ON_BUG ?? '';
    process.env.SWARMKEEPER_CRASH_ON_BUG = '0';
    t.after(() => Object.assign(process.env, { SWARMKEEPER_CRASH_ON_BUG: before }));
    const modes = ['tcp', 'utp'] as const;
    await Promise.all(modes.flatMap((mode) => [survive(t, mode, false), survive(t, mode, true)]));
  });
});
