import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeIntroduction, parseIntroduction } from '../../../bittorrent/introductions.ts';
import { INTRODUCED_BURST, INTRODUCED_EVERY_MS, IntroductionReceiver } from './introduction-receiver.ts';

const naming = (...hosts: string[]) =>
  parseIntroduction(encodeIntroduction({ type: 'dial', peers: hosts.map((host) => ({ host, port: 1 })) }))!;

it('An introduction leads no closer than its sender is, and link-local addresses get our zone', () => {
  const message = naming('127.0.0.1', '224.0.0.1', '10.9.8.7', 'fe80::2%theirs');
  const accepted = (sender: string) => new IntroductionReceiver(sender).receive(0, message).map(({ host }) => host);
  assert.deepEqual(accepted('fe80::9%ours'), ['10.9.8.7', 'fe80::2%ours']);
  assert.deepEqual(accepted('198.51.100.1'), []);
});

it('A peer can make us contact only a few others', () => {
  const receiver = new IntroductionReceiver('10.9.8.1');
  const flood = (nowMs: number) =>
    Array.from({ length: 100 }, () => receiver.receive(nowMs, naming('10.9.8.7'))).flat();
  assert.deepEqual([flood(0).length, flood(INTRODUCED_EVERY_MS).length], [INTRODUCED_BURST, 1]);
});
