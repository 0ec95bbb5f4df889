import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { leavesNoQueues } from '../../src/cluster/transport/jms/testing/leaves-no-queues.ts';
import { networkAt } from '../../src/cluster/transport/jms/testing/test-network.ts';
import { generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { describeMemberTransport } from '../../src/cluster/transport/member-transport.conformance.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type RabbitmqBroker, startRabbitmq } from '../harness/brokers/rabbitmq.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { freePorts } from '../harness/free-ports.ts';
import { missingNewest, NEWEST } from '../harness/programs.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { brokerService, survives, upgrades } from './acceptance.ts';

const skip = missingNewest('rabbitmq');
const home = NEWEST.rabbitmq;
/** What release 4.3 denies by default and 4.2 permits, as far as a client can use it. */
const DENIED = ['amqp_address_v1', 'amqp_filter_set_bug', 'transient_nonexcl_queues', 'global_qos'];

describe('RabbitMQ 4 with the defaults of 4.3', { skip }, () => {
  let broker: RabbitmqBroker;
  before(async () => {
    broker = await startRabbitmq({
      home,
      settings: DENIED.map((name) => `deprecated_features.permit.${name} = false`),
    });
  });
  after(() => broker[Symbol.asyncDispose]());

  test('holds nothing of 50 lost connections', () => leavesNoQueues(broker));
  describeMemberTransport('jms with RabbitMQ 4', async () => networkAt(broker, generateMemberKey()));
  test('a cluster survives a killed master and a restart of the broker', (t) => survives(t, brokerService(broker)));
});

describe('RabbitMQ 4 with the defaults of 4.2, and another default virtual host', { skip }, () => {
  const certificate = newCertificate();
  const [tlsPort] = freePorts(1);
  let broker: RabbitmqBroker;
  before(async () => {
    const { certFile, keyFile } = writeCertificate(temporaryFolder(), certificate);
    const settings = [
      'default_vhost = films',
      `listeners.ssl.1 = 127.0.0.1:${tlsPort}`,
      `ssl_options.certfile = ${certFile}`,
      `ssl_options.keyfile = ${keyFile}`,
      'ssl_options.verify = verify_none',
    ];
    broker = await startRabbitmq({ home, settings });
    // This port opens after the other one.
    await waitFor('the port for TLS', async () => {
      const socket = connect(tlsPort, '127.0.0.1');
      return await once(socket, 'connect').finally(() => socket.destroy());
    });
  });
  after(() => broker[Symbol.asyncDispose]());

  test('holds nothing of lost connections that name it, by TLS', () =>
    leavesNoQueues(broker, `amqps://127.0.0.1:${tlsPort}/films`, certificate.cert));

  test('serves an instance that does not name it, which says what to do', async () => {
    await using instance = await startSwarmkeeper({ args: brokerService(broker).args });
    await instance.process.until('the warning', () =>
      /keeps two queues .*add it to the URL/.test(instance.process.stderr),
    );
    assert.doesNotMatch(instance.process.stderr, /Without a broker/);
  });
});

test('a cluster of the last release is upgraded on RabbitMQ 4.2', { skip }, async (t) => {
  await using broker = await startRabbitmq({ home });
  await upgrades(t, brokerService(broker));
});
