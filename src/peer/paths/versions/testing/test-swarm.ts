import { hash } from 'node:crypto';
import type { TestContext } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import type { PeerEndpoint } from '../../../../bittorrent/magnet.ts';
import type { PeerLink } from '../../../base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../../base/transport/testing/memory-peer-transport.ts';
import type { Version } from '../../../base/versions/version.ts';
import { IncomingHandshakes } from '../../../swarm/incoming-handshakes.ts';
import { VersionNetwork } from '../version-network.ts';

const PORT = 6881;
/** Enough for a message to cross any swarm of a test. */
const TURNS = 40;

export type TestMember = Awaited<ReturnType<TestSwarm['machine']>>;

/** Machines in one network in memory, with a clock that the test moves. They know only the addresses that the test tells them. */
export class TestSwarm {
  readonly network = new MemoryPeerNetwork();
  readonly #t: TestContext;
  /** By address. */
  readonly #traffic = new Map<string, { isUnplugged: boolean }>();
  #count = 0;
  #draws = 0;
  /** The same numbers in each run. */
  readonly #random = () => hash('sha1', String(this.#draws++), 'buffer').readUInt32BE() / 2 ** 32;

  constructor(t: TestContext) {
    this.#t = t;
    t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
    performance.now = Date.now;
    t.after(() => Reflect.deleteProperty(performance, 'now'));
  }

  /** Delivers what is under way. No time passes. */
  async deliver(): Promise<void> {
    for (let turn = 0; turn < TURNS; turn++) await settle();
  }

  async pass(ms: number, stepMs = 100): Promise<void> {
    await this.deliver();
    for (let left = ms; left > 0; left -= stepMs) {
      this.#t.mock.timers.tick(stepMs);
      await this.deliver();
    }
  }

  /** Adds `pc-N`, or starts it again. */
  async machine({ number = ++this.#count, isFirewalled = false } = {}) {
    const endpoint = { host: `10.0.0.${number}`, port: PORT };
    const transport = this.network.transport(endpoint.host);
    const traffic = { sentBytes: 0, isUnplugged: false };
    this.#traffic.set(endpoint.host, traffic);
    const reaches = ({ host }: PeerEndpoint) => !traffic.isUnplugged && !this.#traffic.get(host)?.isUnplugged;
    const metered = (link: PeerLink) => {
      const [write, close] = [link.write.bind(link), link.close.bind(link)];
      link.write = (parts, done) => {
        for (const part of parts) traffic.sentBytes += part.length;
        if (reaches(link.remote)) write(parts, done);
      };
      link.close = () => {
        if (reaches(link.remote)) close();
      };
      return link;
    };
    const versions = new VersionNetwork({
      peerId: hash('sha1', String(this.#random()), 'buffer'),
      random: this.#random,
      port: PORT,
      transport: {
        connect: async (to, options) => {
          if (!reaches(to)) throw new Error('no route to host');
          return metered(await transport.connect(to, options));
        },
      },
      identity: 'test',
      machine: `pc-${number}`,
    });
    const handshakes = new IncomingHandshakes((infoHash, link) => versions.accept(infoHash, link));
    const listener = isFirewalled
      ? undefined
      : await transport.listen(endpoint.host, PORT, (link) => handshakes.enter(metered(link)));
    const stop = async () => {
      versions.close();
      handshakes.close();
      await listener?.close();
    };
    this.#t.after(stop);
    const publish = (version: Version, outdone?: (by: Version) => void) =>
      versions.publish({ version, content: { state: 'seeding' }, outdone });
    /** Reports each version as whole, as soon as it hears of it. */
    const follow = (have: Version, others: readonly { readonly endpoint: PeerEndpoint }[]) => {
      const [heard, problems] = [[] as number[], [] as string[]];
      const following = versions.follow(have, {
        peers: others.map((other) => ({ ...other.endpoint, isNamed: true })),
        onVersion: ({ version: { number } }) => {
          heard.push(number);
          following.report({ number, state: 'current' });
        },
        onProblem: (message) => problems.push(message),
      });
      following.report({ number: have.number, state: 'current' });
      return { following, heard, problems };
    };
    return { number, endpoint, versions, traffic, publish, follow, stop };
  }
}
