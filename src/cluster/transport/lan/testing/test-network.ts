import { freePorts } from '../../../../../test/harness/free-ports.ts';
import { testNetwork } from '../../../../../test/harness/test-network.ts';
import type { MemberKey } from '../../member-key.ts';
import { ELECTION_TIMEOUT_MS, type TestNetwork } from '../../member-transport.conformance.ts';
import type { MemberTransport } from '../../member-transport.ts';
import { type LanOptions, openLanTransport } from '../lan-transport.ts';

/** A multicast group that no other test uses. */
export function newGroup(): Pick<LanOptions, 'group' | 'groupPort'> {
  const { host, port } = testNetwork().memberGroup;
  return { group: host, groupPort: port };
}

/** A network of members on loopback. */
export async function createNetwork(key: MemberKey | null, reach?: 'unicast only'): Promise<TestNetwork> {
  const group = newGroup();
  const open: MemberTransport[] = [];
  const firsts = new Map<string, number>();
  /** Every member of a cluster knows the first one, and no other. */
  const aloneInItsGroup = (name: string) => {
    const first = firsts.get(name) ?? freePorts(1)[0];
    const port = firsts.has(name) ? 0 : first;
    firsts.set(name, first);
    return { port, ...newGroup(), members: [{ host: 'localhost', port: first }] };
  };
  return {
    async open(self, cluster, { name = 'conformance', keys = { key } } = {}) {
      const place = reach === undefined ? { port: 0, ...group } : aloneInItsGroup(name);
      const transport = await openLanTransport({
        clusterName: name,
        cluster,
        self,
        host: '127.0.0.1',
        ...place,
        ...keys,
        electionTimeoutMs: ELECTION_TIMEOUT_MS,
      });
      open.push(transport);
      return transport;
    },
    async close() {
      await Promise.all(open.map((transport) => transport.close()));
    },
  };
}
