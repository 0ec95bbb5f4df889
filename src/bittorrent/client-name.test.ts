import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientNameOf } from './client-name.ts';

const nameOf = (start: string) => clientNameOf(Buffer.from(start.padEnd(20, '\xff'), 'latin1'));

test('a peer ID names its client and version', () => {
  const names = {
    '-qB5020-': 'qBittorrent 5.0.2',
    '-LT20B0-': 'libtorrent 2.0.11',
    '-lt0D80-': 'rTorrent with libTorrent 0.13.8',
    '-TR2940-': 'Transmission 2.94',
    '-TR4060-': 'Transmission 4.0.6',
    '-DE211s-': 'Deluge 2.1.1',
    '-BC0210-': 'BitComet 2.10',
    '-WW0208-': 'WebTorrent 2.8',
    '-XY1000-': 'XY 1.0.0',
    'A2-1-37-0-': 'aria2 1.37.0',
    'M7-10-3-': 'BitTorrent 7.10.3',
    TIX0325: 'Tixati 3.25',
    '': 'unknown',
  };
  for (const [start, name] of Object.entries(names)) assert.equal(nameOf(start), name);
});

test('no byte of a peer ID but a letter or digit reaches the name', () => {
  for (const start of ['-qB5020-', '-TR2940-', '-BC0210-', '-WW0208-', 'A2-1-37-0-', 'TIX0325']) {
    for (let at = 0; at < start.length; at++) {
      for (let byte = 0; byte < 256; byte++) {
        const name = nameOf(start.slice(0, at) + String.fromCharCode(byte) + start.slice(at + 1));
        assert.match(name, /^[A-Za-z0-9µ. ]+$/);
      }
    }
  }
});
