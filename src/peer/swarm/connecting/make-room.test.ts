import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PeerSession } from '../session/peer-session.ts';
import { replaceable } from './make-room.ts';

it('An address cannot replace the sessions of others once it has more than they have', () => {
  const hosts = ['192.0.2.1', '192.0.2.2', '192.0.2.2', '2001:db8::1', '2001:db8::2', '2001:db8::3'];
  const sessions = hosts.map((host) => ({ link: { remote: { host, port: 1 } } }) as PeerSession);
  const hostsFor = (host: string) => replaceable(sessions, host).map(({ link }) => link.remote.host);
  assert.deepEqual(hostsFor('192.0.2.3'), hosts);
  assert.deepEqual(hostsFor('192.0.2.1'), hosts);
  assert.deepEqual(hostsFor('192.0.2.2'), hosts.slice(1));
  assert.deepEqual(hostsFor('2001:db8::4'), hosts.slice(3));
});
