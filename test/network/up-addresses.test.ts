import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from './lan.ts';

const skip = missingForLan();

function up(lan: Lan, home: string) {
  return lan.run('a', 'env', [`XDG_DATA_HOME=${home}`, SWARMKEEPER, 'up', '--lan']);
}

test('`up` names its other address, and says when its own is gone and when it is back', { skip }, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['a']);
  const { address } = lan.host('a');
  lan.ip('a', 'addr add 203.0.113.1/24 dev eth0');
  await using running = up(lan, folder.path);
  const says = (text: string) => running.until(text, () => (running.stdout + running.stderr).includes(text));
  await says(`If your clients cannot reach ${address}, restart with --host 203.0.113.1\n`);
  lan.ip('a', `addr del ${address}/24 dev eth0`);
  await says(`no longer has the address ${address}`);
  assert.match(running.stderr, /restart with --host 203\.0\.113\.1 /);
  lan.ip('a', `addr add ${address}/24 dev eth0`);
  await says(`has the address ${address} again`);
});

test('`up` neither takes nor offers a temporary IPv6 address', { skip }, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['a']);
  const settings = ['disable_ipv6=0', 'use_tempaddr=2', 'accept_dad=0'].map((each) => `net.ipv6.conf.eth0.${each}`);
  await lan.run('a', 'sysctl', ['-qw', ...settings]).ended();
  lan.ip('a', 'addr flush dev eth0', 'addr add 2001:db8::2/64 dev eth0 mngtmpaddr nodad');
  assert.match((await lan.run('a', 'ip', ['addr']).ended()).stdout, /temporary/);
  await using running = up(lan, folder.path);
  await running.until('its welcome', () => running.stdout.includes('Ctrl-C'));
  assert.deepEqual(new Set(running.stdout.match(/2001:db8[\da-f:]+/g)), new Set(['2001:db8::2']));
});
