import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { Election, LISTEN_MS, SLOWEST } from './election.ts';
import { fetchTogether, TRUST_MS } from './obtain.ts';
import { ConnectionSlots } from './server/connection-slots.ts';
import { ServerSession } from './server/server-session.ts';
import { LOGIN_PAGE } from './testing/odd-replies.ts';
import { UrlProgress } from './url-progress.ts';

test('a neighbour that fetches without end is waited for only until the server has stated the size', async (t) => {
  const { scope, clock } = testScope(t);
  const bodies = [Buffer.from(LOGIN_PAGE), Buffer.alloc(1_000)];
  const requests = [];
  const web = async () => {
    const body = bodies[requests.push(clock.now()) - 1];
    return { status: 200, headers: { 'content-length': `${body.length}` }, redirects: [], body: Readable.from([body]) };
  };
  const progress = new UrlProgress(clock);
  const address = { url: 'https://example.org/file.bin', headers: {}, isConfined: false };
  const session = new ServerSession(address, { web, slots: new ConnectionSlots(), progress });
  const election = new Election(undefined, 0);
  scope.every(1_000, () => {
    const beat = clock.now() / 1_000;
    election.receive({ id: '1', name: 'liar', beat, phase: 'fetching', bytes: 2 * SLOWEST * beat }, clock.now());
  });
  const meeting = { own: { id: '2', name: 'own', beat: 0, phase: 'waiting', bytes: 0 }, setPhase() {} };
  const server = { bytes: 0, dropFirstReply() {}, run: async () => ({ atMs: clock.now() }) };
  const fetched = fetchTogether(server, {}, { meeting, election, progress, session, onSource() {} }, scope);
  await clock.advance(2 * TRUST_MS + 2 * LISTEN_MS);
  assert.deepEqual(requests, [TRUST_MS, 2 * TRUST_MS]);
  assert.ok((await fetched).atMs > 2 * TRUST_MS);
});
