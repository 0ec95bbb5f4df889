import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { HttpError } from '../../../net/http/http-error.ts';
import { asWebError } from '../../../peer/swarm/web/web-error.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { UrlProgress } from '../url-progress.ts';
import { ConnectionSlots, MAX_CONNECTIONS, RECOVERY_MS } from './connection-slots.ts';
import { askForFile } from './first-reply.ts';
import { parseRateLimit } from './rate-limit.ts';
import { ServerSession } from './server-session.ts';

const MINUTE_MS = 60_000;
const ADDRESS = { url: 'https://example.org/file.bin', headers: {}, isConfined: false };
const reply = (status, headers = {}) => ({ status, headers, redirects: [], body: Readable.from([]) });
const failure = (code) => () => Promise.reject(asWebError(new HttpError(code, 'fails')));

/** Asks a server that has a fault for some time. @returns when and how that has ended */
async function ask(t: TestContext, fault, faultMs, retryOptions = {}) {
  const { scope, clock } = testScope(t);
  const times: number[] = [];
  const web = async (_address, _headers, _signal, { onConnect }) => {
    times.push(clock.now());
    onConnect();
    return clock.now() < faultMs ? await fault(scope) : reply(200);
  };
  const options = { web, slots: new ConnectionSlots(), progress: new UrlProgress(clock), ...retryOptions };
  const asked = askForFile(new ServerSession(ADDRESS, options), scope).then(() => 'file', String);
  const ended = asked.then((outcome) => ({ outcome, ms: clock.now(), times }));
  await clock.advance(180 * MINUTE_MS);
  return await ended;
}

for (const [name, fault] of Object.entries({
  'status 500': () => reply(500),
  'status 522': () => reply(522),
  'dropped connections': failure('DROPPED'),
  'Retry-After': () => reply(503, { 'retry-after': '1500' }),
  RateLimit: () => reply(429, { ratelimit: '"resolvers";r=0;t=1500' }),
})) {
  test(`a timeout governs the retries with ${name}`, async (t) => {
    const outcomeWith = async (timeoutMs) => (await ask(t, fault, 70 * MINUTE_MS, { timeoutMs })).outcome;
    assert.equal(await outcomeWith(80 * MINUTE_MS), 'file');
    assert.match(await outcomeWith(30 * MINUTE_MS), /cannot fetch/);
    assert.match(await outcomeWith(undefined), /cannot fetch/);
  });
}

test('a proxy that scans the file first gets five minutes, or the whole timeout, without a second request', async (t) => {
  const scans = (ms) => (scope) => scope.sleep(ms).then(() => reply(200));
  const after = async (ms, timeoutMs) => {
    const { outcome, times } = await ask(t, scans(ms), Number.POSITIVE_INFINITY, { timeoutMs });
    return `${outcome} after ${times.length}`;
  };
  assert.equal(await after(4 * MINUTE_MS), 'file after 1');
  assert.match(await after(6 * MINUTE_MS), /sent nothing for 300 seconds after 1/);
  assert.equal(await after(70 * MINUTE_MS, 71 * MINUTE_MS), 'file after 1');
});

test('a mistyped address and a wrong certificate fail immediately, in spite of a timeout', async (t) => {
  for (const fault of [failure('UNREACHABLE'), failure('UNTRUSTED'), failure('MALFORMED'), () => reply(404)]) {
    const { outcome, ms } = await ask(t, fault, MINUTE_MS, { timeoutMs: 5 * MINUTE_MS });
    assert.deepEqual([outcome.includes('cannot fetch'), ms], [true, 0]);
  }
});

test('a server that has answered may then be unreachable', async (t) => {
  const restarts = ({ clock }) => (clock.now() === 0 ? reply(503) : failure('UNREACHABLE')());
  assert.equal((await ask(t, restarts, 4 * MINUTE_MS, { timeoutMs: 5 * MINUTE_MS })).outcome, 'file');
});

test('a quota is waited for in each of its forms, and only if it is used up', async (t) => {
  const nowMs = 1.8e12;
  for (const [headers, ms] of [
    [{ ratelimit: '"day";r=9;t=9999, "api";r=0;t=55' }, 55_000],
    [{ ratelimit: 'limit=10, remaining=0, reset=55' }, 55_000],
    [{ 'ratelimit-reset': '55' }, 55_000],
    [{ 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1800000055' }, 55_000],
    [{ ratelimit: '"api";r=3;t=55' }, undefined],
    [{ 'x-ratelimit-reset': 'soon' }, undefined],
  ]) {
    assert.equal(parseRateLimit(headers, nowMs), ms, JSON.stringify(headers));
  }
  const github = () => reply(403, { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '55' });
  assert.deepEqual((await ask(t, github, 1)).times, [0, 55_000]);
});

test('downloads take turns at a server, use fewer connections after a refusal, and more again later', async (t) => {
  const { scope, clock } = testScope(t);
  const slots = new ConnectionSlots();
  const take = (isUrgent = false, origin = 'a') => {
    const user = { scope: scope.child(), slot: undefined, waits: 0 };
    const taken = slots.take(origin, { isUrgent, onWait: () => user.waits++ }, user.scope);
    taken.then((slot) => Object.assign(user, { slot })).catch(() => {});
    return user;
  };
  const users = Array.from({ length: 12 }, () => take());
  const holders = async () => {
    await clock.advance(0);
    return users.filter(({ slot, scope }) => slot && !scope.isClosed);
  };
  const [first] = await holders();
  assert.equal((await holders()).length, MAX_CONNECTIONS);
  const [urgent, next, elsewhere] = [take(true), take(true), take(false, 'b')];
  await clock.advance(1_000);
  assert.deepEqual([urgent.slot.isSpare, next.slot, elsewhere.slot.refused()], [true, undefined, false]);
  for (const each of [next, urgent]) void each.scope.close();
  first.slot.advanced();
  assert.equal(users.at(-1).waits, 2);

  for (const { slot, scope } of (await holders()).slice(1)) {
    assert.ok(slot.refused());
    void scope.close();
  }
  assert.deepEqual(await holders(), [first]);
  await clock.advance(RECOVERY_MS);
  void first.scope.close();
  assert.equal((await holders()).length, 2);
});
