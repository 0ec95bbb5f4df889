import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { ClusterSchema, SettingsSchema } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startArtemis } from '../harness/brokers/artemis.ts';
import type { TestBroker } from '../harness/brokers/broker.ts';
import { missingArtemis } from '../harness/programs.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';

describe('instances that communicate through a broker', { skip: missingArtemis() }, () => {
  let broker: TestBroker;
  before(async () => {
    broker = await startArtemis();
  });
  after(() => broker[Symbol.asyncDispose]());

  test('form a cluster with `up`, say how they are connected, and how another one joins', async () => {
    const env = { ...process.env, SWARMKEEPER_BROKER_LOGIN: `${broker.login.user}:${broker.login.password}` };
    await using first = await startSwarmkeeper({ command: 'up', args: ['--broker', broker.url], env });
    const get = async (path: string) => (await fetch(`${first.url}/api/v1/${path}`)).json();
    await waitFor('all members to be connected through the broker', async () => {
      const { members, self } = ClusterSchema.parse(await get('cluster'));
      const others = members.filter(({ id }) => id !== self);
      return others.length === 2 && others.every(({ alive, connection }) => alive && connection === 'broker');
    });
    const settings = SettingsSchema.parse(await get('settings'));
    assert.deepEqual([settings.transport, settings.memberGroup, settings.memberPort], ['jms', null, 0]);
    assert.ok(settings.joinCommand.includes(` --broker ${broker.url} --broker-login-file FILE `), settings.joinCommand);
    assert.ok(!settings.joinCommand.includes(broker.login.password));
  });

  test('say what to do if the broker refuses them, and keep trying', async () => {
    await using instance = await startSwarmkeeper({ args: ['--broker', broker.url] });
    await instance.process.until('the reason', () =>
      /refuses the user or the password: check --broker-login-file/.test(instance.process.stderr),
    );
  });
});

test('options about brokers that do not fit together are wrong usage', async () => {
  const refused = async (args: readonly string[], reason: RegExp) => {
    const { code, stderr } = await runSwarmkeeper(['tracker', ...args]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, reason);
  };
  await Promise.all([
    refused(['--transport', 'jms'], /--transport jms needs --broker URL/),
    refused(['--transport', 'lan', '--broker', 'amqp://localhost'], /--broker needs --transport jms/),
    refused(['--broker', 'amqps://broker.example.org'], /the cluster needs a key/),
    refused(['--broker', 'amqp://localhost', '--advertise', 'tracker.example.org'], /--advertise needs an IP address/),
    refused(['--broker', 'amqp://user:secret@localhost'], /can read a password in a URL/),
  ]);
});
