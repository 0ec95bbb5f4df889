import assert from 'node:assert/strict';
import type { RabbitmqBroker } from '../../../../../test/harness/brokers/rabbitmq.ts';
import { waitFor } from '../../../../runtime/testing/wait-for.ts';
import { incarnation } from '../../member-transport.conformance.ts';
import { parseBroker } from '../broker-address.ts';
import { BrokerConnection } from '../broker-connection.ts';
import { Presence } from '../presence.ts';

const LOSSES = 50;
const KEEPALIVE_MS = 100;

/** Lets a member lose many connections without a goodbye, and checks that the broker holds only the queues of the living one. */
export async function leavesNoQueues(broker: RabbitmqBroker, url = broker.url, ca?: string): Promise<void> {
  const self = incarnation();
  const arrive = async (number: number) => {
    const connection = new BrokerConnection(parseBroker(url), { login: broker.login, ca });
    await connection.opened();
    const options = { clusterName: 'losses', self, onHeard() {}, onReceived() {}, onReady() {} };
    const presence = new Presence(connection, number, options);
    await presence.begin();
    return { connection, presence };
  };
  for (let number = 0; number < LOSSES; number++) (await arrive(number)).connection.abandon('lost');
  const { connection, presence } = await arrive(LOSSES);
  // RabbitMQ sometimes misses the end of a TLS connection until it writes to it. A member's keepalives make it write.
  const keepalives = setInterval(() => presence.tellAll(Uint8Array.of(1)), KEEPALIVE_MS);
  try {
    const queues = await waitFor('only the two queues of the living connection', async () => {
      const queues = await broker.queues();
      if (queues.length !== 2) throw new Error(`the broker holds ${JSON.stringify(queues)}`);
      return queues;
    });
    // This removes a queue whose member died before it began to read.
    for (const queue of queues) assert.match(JSON.stringify(queue.arguments), /x-expires/);
  } finally {
    clearInterval(keepalives);
    await connection.close();
  }
}
