import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { generateMemberKey } from '../member-key.ts';
import { RECHECK_MS, RESOLVE_MS } from './bounds.ts';
import { OwnAddress } from './own-address.ts';

const key = generateMemberKey();
const ownAddress = async (options, resolve) => (await OwnAddress.find(options, resolve)).current;

test('advertises the address of a name on which the instance listens, and that other machines can reach', async () => {
  const both = ['2001:db8::1', '192.0.2.1'];
  for (const [host, addresses, expected] of [
    ['0.0.0.0', both, '192.0.2.1'],
    ['10.0.0.1', both, '192.0.2.1'],
    ['2001:db8::9', both.toReversed(), '2001:db8::1'],
    ['::', both, '2001:db8::1'],
    ['::', both.toReversed(), '192.0.2.1'],
    ['0.0.0.0', ['127.0.1.1', '192.0.2.1'], '192.0.2.1'],
    // Behind NAT, the addresses may be of different families.
    ['10.0.0.1', ['2001:db8::1'], '2001:db8::1'],
  ] as const) {
    const place = { host, advertise: { host: 'films' }, key };
    assert.equal(await ownAddress(place, async () => addresses), expected, `${host} ${addresses}`);
  }
});

test('warns if the name that it advertises means this machine only', async () => {
  const warnings: string[] = [];
  const warn = (message: string) => warnings.push(message);
  const open = (name: string) =>
    ownAddress({ host: '0.0.0.0', advertise: { host: name }, key, warn }, async () => ['127.0.1.1']);
  assert.equal(await open('localhost'), '127.0.1.1');
  assert.deepEqual(warnings, []);
  assert.equal(await open('films'), '127.0.1.1');
  assert.match(warnings.join(), /films means 127\.0\.1\.1\. Advertise the IP address instead/);
});

test('waits for its advertised name, and then follows it', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const warnings: string[] = [];
  let addresses: string[] | undefined;
  const finding = OwnAddress.find(
    { host: '0.0.0.0', advertise: { host: 'films' }, key, warn: (message) => warnings.push(message) },
    async () => addresses ?? Promise.reject({ code: 'EAI_AGAIN' }),
  );
  await turn();
  assert.match(warnings.join(), /^the name films \(--advertise\) cannot be looked up \(EAI_AGAIN\)/);
  addresses = ['192.0.2.1'];
  t.mock.timers.tick(RESOLVE_MS);
  const own = await finding;

  let now = 0;
  const after = async (next) => {
    addresses = next;
    now += RECHECK_MS;
    own.follow(now, false);
    await turn();
    return [own.follow(now, false), own.current];
  };
  assert.deepEqual(await after(['192.0.2.2', '192.0.2.1']), [false, '192.0.2.1'], 'the order means nothing');
  assert.deepEqual(await after(undefined), [false, '192.0.2.1'], 'the name server is down');
  assert.deepEqual(await after(['192.0.2.2']), [true, '192.0.2.2']);
});
