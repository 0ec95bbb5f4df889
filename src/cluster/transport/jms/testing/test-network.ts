import { randomInt } from 'node:crypto';
import type { TestBroker } from '../../../../../test/harness/brokers/broker.ts';
import type { MemberKey } from '../../member-key.ts';
import { ELECTION_TIMEOUT_MS, type TestNetwork } from '../../member-transport.conformance.ts';
import type { MemberTransport } from '../../member-transport.ts';
import { openJmsTransport } from '../jms-transport.ts';

/** A network of members at this broker, with topics that no other test uses. */
export function networkAt({ url, login }: TestBroker, key: MemberKey | null): TestNetwork {
  const own = randomInt(2 ** 32);
  const open: MemberTransport[] = [];
  return {
    async open(self, cluster, { name = 'conformance', keys = { key } } = {}) {
      const transport = openJmsTransport({
        clusterName: `${name}-${own}`,
        cluster,
        self,
        host: '127.0.0.1',
        brokers: [url],
        login,
        electionTimeoutMs: ELECTION_TIMEOUT_MS,
        ...keys,
      });
      open.push(transport);
      return transport;
    },
    async close() {
      await Promise.all(open.map((transport) => transport.close()));
    },
  };
}
