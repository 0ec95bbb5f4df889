import assert from 'node:assert/strict';
import { InvalidArgumentError } from 'commander';
import * as values from '../../src/cli/options/option-values.ts';
import { websocketOrigins } from '../../src/cli/options/websocket-origins.ts';
import { trackerUrls } from '../../src/cli/peer/peer-options.ts';
import { visibleText } from '../../src/runtime/text/visible-text.ts';
import { anyHost, anyNumber, anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

const PARSERS: readonly ((value: string) => unknown)[] = [
  values.clusterName,
  values.port,
  values.intervalSeconds,
  values.positiveCount,
  values.expectedInstances,
  values.instanceCount,
  values.replaceAfterSeconds,
  values.keptLogMib,
  values.compactSeconds,
  values.trackerAddress,
  values.trackerHost,
  values.logLevel,
  values.statsPath,
  values.webAddress,
  (value) => values.listenAddresses(value, undefined),
  (value) => values.publicAddresses(value, undefined),
  (value) => values.hostAddresses(value, undefined),
  (value) => values.interfaceAddresses(value, undefined),
  (value) => values.hostNames(value, undefined),
  (value) => values.machineNames(value, undefined),
  (value) => values.etcdUrls(value, undefined),
  (value) => values.brokerUrls(value, undefined),
  (value) => websocketOrigins(value, undefined),
  (value) => trackerUrls(value, undefined),
  (value) => assert.equal(visibleText(values.instanceName(value)), value),
  (value) => {
    const group = values.multicastGroup(value);
    assert.deepEqual(values.multicastGroup(values.formatGroup(group)), group);
  },
  (value) => assert.equal(values.pagesAddress(values.pagesAddress(value)), values.pagesAddress(value)),
];

/** Values of command-line options. */
export const optionValues: Target = {
  name: 'option-values',
  covers: ['cli/options/option-values.ts', 'cli/peer/peer-options.ts', 'cluster/transport/jms/broker-address.ts'],
  refusals: [],
  tokens: ['[', ']', ':', '239.1.2.3:', '::ffff:', 'http://', '%eth0'],
  sample: (random) =>
    Buffer.from(
      random.pick([
        () => anyText(random),
        () => String(anyNumber(random)),
        () => `${anyHost(random)}:${anyNumber(random)}`,
        () => `[${anyHost(random)}]:${random.integer(1, 9)}`,
        () => `239.1.2.3:${random.integer(0, 70_000)}`,
        () => `${random.pick(['http', 'amqp', 'amqps'])}://${anyHost(random)}:7070/`,
      ])(),
    ),
  check(input) {
    const value = Buffer.from(input).toString();
    for (const parse of PARSERS) {
      try {
        parse(value);
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
      }
    }
  },
};
