import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mediaOf } from './card-medium.ts';

const UEVENTS = {
  eth0: 'INTERFACE=eth0\nIFINDEX=2\n',
  wlp3s0: 'DEVTYPE=wlan\nINTERFACE=wlp3s0\nIFINDEX=3\n',
  wlan: 'DEVTYPE=bridge\nINTERFACE=wlan\n',
};

const card = (...addresses) => addresses.map((address) => ({ address }));

it('tells the medium behind each address from what the system says, and not from names', () => {
  const cards = {
    eth0: card('10.0.0.1'),
    wlp3s0: card('10.0.0.2', 'fe80::2'),
    'wlp3s0:1': card('10.0.1.2'),
    wlan: card('10.0.2.1'),
  };
  assert.deepEqual(Object.fromEntries(mediaOf(cards, (name) => UEVENTS[name])), {
    '10.0.0.1': 'wired',
    '10.0.0.2': 'wireless',
    'fe80::2': 'wireless',
    '10.0.1.2': 'wireless',
    '10.0.2.1': 'wired',
  });
});

it('knows nothing on a system without those files', () => {
  assert.equal(mediaOf({ 'Wi-Fi': card('10.0.0.1') }, () => undefined).size, 0);
});
