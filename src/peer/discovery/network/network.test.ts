import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { Network } from './network.ts';

const LOOPBACK = '127.0.0.1';
const ignore = () => {};

function open(t: TestContext) {
  const { group } = testNetwork();
  const { scope, clock } = testScope(t);
  const network = new Network({ scope, group, interfaces: [LOOPBACK] });
  return { clock, network, group };
}

test('members of a group follow their interfaces by themselves, and name those that cannot be used', async (t) => {
  const { clock, network, group } = open(t);
  let hosts = ['0.0.0.0'];
  const heard: string[] = [];
  const members = network.joinGroup(
    group,
    (datagram, _from, on) => heard.push(`${datagram} on ${on}`),
    () => hosts,
  );
  assert.deepEqual([...(await members.refresh()).keys()], hosts);
  hosts = [LOOPBACK];
  clock.tick(10_000);
  await waitFor('a member', () => members.values().length === 1);
  const askers = network.askGroup(group.host, ignore);
  await askers.refresh();
  askers.values()[0].send(Buffer.from('hello'), group);
  assert.equal(await waitFor('the datagram', () => heard[0]), `hello on ${LOOPBACK}`);
  hosts = [];
  clock.tick(10_000);
  assert.deepEqual(members.values(), []);
});

test('users that ask at the same time share a socket, and closing the network frees every port', async (t) => {
  const { network, group } = open(t);
  const unicast = network.unicast(ignore);
  const askers = network.askGroup(group.host, ignore);
  const [one, other] = await Promise.all([unicast.add(LOOPBACK), unicast.add(LOOPBACK), askers.refresh()]);
  assert.equal(one, other);
  const all = [one, await network.openMailbox(0, ignore), ...askers.values()];
  network.close();
  for (const { port } of all) {
    await using socket = createSocket('udp4');
    await once(socket.bind(port, LOOPBACK), 'listening');
  }
});
