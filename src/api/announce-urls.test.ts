import assert from 'node:assert/strict';
import { test } from 'node:test';
import { announceUrlsOf } from './announce-urls.ts';
import type { ClientAddresses } from './launch-schemas.ts';
import { launchOf } from './testing/launches.ts';
import { torrentCommand } from './torrent-command.ts';

function member(address: string, told: Partial<ClientAddresses> = {}, clientPort = 6969) {
  const clients = { listen: [], publicAddresses: [], httpsHosts: [], ...told };
  return { address, clientPort, launch: launchOf({ clients }) };
}

const both = (at: string) => [`udp://${at}/announce`, `http://${at}/announce`];
const urlsOf = (...members: Parameters<typeof announceUrlsOf>[0]) => announceUrlsOf(members, false).toSorted();

test('each known address counts once, also that of a member whose launch is unknown', () => {
  const old = { address: '2001:db8::1', clientPort: 80, launch: null };
  const unheard = { address: '', clientPort: 0, launch: null };
  const urls = urlsOf(member('10.0.0.1'), member('10.0.0.1'), old, unheard);
  assert.deepEqual(urls, [...both('10.0.0.1:6969'), ...both('[2001:db8::1]:80')].toSorted());
});

test('all UDP URLs come first, in the order of their addresses', () => {
  const first = both('10.0.0.9:6969');
  const second = both('10.0.0.10:6969');
  const urls = announceUrlsOf([member('10.0.0.10'), member('10.0.0.9')], false);
  assert.deepEqual(urls, [first[0], second[0], first[1], second[1]]);
});

test('loopback is listed only if there is nothing else', () => {
  assert.deepEqual(urlsOf(member('127.0.0.1')), both('127.0.0.1:6969').toSorted());
  const listen = [{ protocol: 'udp', host: '10.0.0.1', port: 1337 }];
  assert.deepEqual(urlsOf(member('127.0.0.1', { listen, httpsHosts: ['localhost'] })), [
    'udp://10.0.0.1:1337/announce',
  ]);
});

test("the router's address is added for private addresses of its family, with their ports", () => {
  const told = { publicAddresses: ['203.0.113.9', '2001:db8::9'] };
  const urls = announceUrlsOf([member('10.0.0.1', told), member('10.0.0.2', told, 7000)], false);
  const places = ['203.0.113.9:6969', '203.0.113.9:7000', '10.0.0.1:6969', '10.0.0.2:7000'];
  assert.deepEqual(urls.toSorted(), places.flatMap(both).toSorted());
  assert.ok(urls.slice(0, 4).every((url) => url.includes('203.0.113.9')));
  assert.deepEqual(urlsOf(member('198.51.100.1', told)), both('198.51.100.1:6969').toSorted());
});

test('a private tracker has a place for the passkey, and uses HTTPS if it can', () => {
  const members = [
    member('10.0.0.1', { httpsHosts: ['a.example'] }),
    member('10.0.0.2', { httpsHosts: ['b.example'] }),
  ];
  assert.ok(urlsOf(...members).includes('https://b.example:6969/announce'));
  const urls = announceUrlsOf(members, true);
  assert.deepEqual(urls, ['https://a.example:6969/PASSKEY/announce', 'https://b.example:6969/PASSKEY/announce']);
  assert.match(torrentCommand(urls), / --passkey-file /);
  assert.deepEqual(announceUrlsOf([member('10.0.0.1')], true), ['http://10.0.0.1:6969/PASSKEY/announce']);
});
