import type { TestContext } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { PeerLink } from '../../../peer/base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../../peer/base/transport/testing/memory-peer-transport.ts';
import type { Version } from '../../../peer/base/versions/version.ts';
import { IncomingHandshakes } from '../../../peer/swarm/connecting/incoming-handshakes.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { TestClock } from '../../../runtime/testing/test-clock.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { VersionNetwork } from '../version-network.ts';

const PORT = 6881;
/** The network needs at most this many rounds of the event loop to react to anything. */
const QUIET_ROUNDS = 3;

export type TestMember = Awaited<ReturnType<TestSwarm['machine']>>;

/**
 * Machines in one network in memory, with a clock that the test moves. They know only the addresses that the test tells
 * them.
 */
export class TestSwarm {
  readonly network = new MemoryPeerNetwork();
  readonly scope: Scope;
  readonly #clock: TestClock;
  readonly #t: TestContext;
  /** By address. */
  readonly #traffic = new Map<string, { isUnplugged: boolean }>();
  #count = 0;
  /** Rounds of the event loop since the last traffic. */
  #quietRounds = 0;

  constructor(t: TestContext) {
    this.#t = t;
    const { scope, clock } = testScope(t);
    this.scope = scope;
    this.#clock = clock;
  }

  /** Delivers what is under way. No time passes. */
  async deliver(): Promise<void> {
    for (this.#quietRounds = 0; this.#quietRounds <= QUIET_ROUNDS; this.#quietRounds++) await settle();
  }

  async pass(ms: number, stepMs = 100): Promise<void> {
    await this.deliver();
    for (let left = ms; left > 0; left -= stepMs) {
      this.#clock.tick(stepMs);
      await this.deliver();
    }
  }

  /** Adds `pc-N`, or starts it again. */
  async machine({ number = ++this.#count, isFirewalled = false } = {}) {
    const endpoint = { host: `10.0.0.${number}`, port: PORT };
    const transport = this.network.transport(endpoint.host);
    const traffic = { sentBytes: 0, searches: 0, isUnplugged: false };
    this.#traffic.set(endpoint.host, traffic);
    const reaches = ({ host }: PeerEndpoint) => !traffic.isUnplugged && !this.#traffic.get(host)?.isUnplugged;
    const metered = (link: PeerLink) => {
      const write = link.write.bind(link);
      const close = link.close.bind(link);
      link.write = (parts, done) => {
        for (const part of parts) traffic.sentBytes += part.length;
        if (!reaches(link.remote)) return;
        this.#quietRounds = 0;
        write(parts, () => {
          this.#quietRounds = 0;
          done?.();
        });
      };
      link.close = () => {
        if (reaches(link.remote)) close();
      };
      return link;
    };
    const admitted: PeerEndpoint[] = [];
    const versions = new VersionNetwork({
      peerId: this.scope.random.bytes(20),
      scope: this.scope,
      port: PORT,
      transport: {
        connect: async (to, options) => {
          if (!reaches(to)) throw new Error('no route to host');
          return metered(await transport.connect(to, options));
        },
      },
      neighbours: {
        admit: (other) => admitted.push(other),
        meet: () => ({ changed() {}, morePeers: () => traffic.searches++, stop: async () => true }),
        onUnknown() {},
      },
      identity: 'test',
      machine: `pc-${number}`,
    });
    const handshakes = new IncomingHandshakes(
      (infoHash, link) => versions.accept(infoHash, link),
      undefined,
      this.scope,
    );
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
    /** Reports each version as whole, as soon as it arrives. */
    const follow = (have: Version, others: readonly { readonly endpoint: PeerEndpoint }[]) => {
      const received: number[] = [];
      const problems: string[] = [];
      const following = versions.follow(have, {
        peers: others.map((other) => ({ ...other.endpoint, isNamed: true })),
        onVersion: ({ version: { number } }) => {
          received.push(number);
          following.report({ number, state: 'current' });
        },
        onProblem: (message) => problems.push(message),
      });
      following.report({ number: have.number, state: 'current' });
      return { following, received, problems };
    };
    return { number, endpoint, versions, traffic, admitted, publish, follow, stop };
  }
}
