import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { LogFailedError, NotMasterError, UncertainError } from '../../cluster/replicated-log.ts';
import { AdmissionSchema, MAX_ADMISSION_CHANGE } from '../admission-schemas.ts';
import { ErrorSchema } from '../schemas.ts';
import { operatorsAppOf } from '../testing/test-app.ts';

const sha1Of = (n: number) => n.toString(16).padStart(40, '0');

test('changes the admission lists and mode, and returns the lists in pages', async () => {
  const tracker = new MemoryTracker();
  await using app = await operatorsAppOf(tracker);
  const change = async (method: 'POST' | 'DELETE', sha1s: string[]) => {
    const reply = await app.inject({ method, url: '/api/v1/admission/deny', payload: { sha1s } });
    assert.equal(reply.statusCode, 204, reply.body);
    assert.equal(reply.body, '');
  };
  await change('POST', [sha1Of(1), sha1Of(2), 'AB'.repeat(20)]);
  await change('DELETE', [sha1Of(2)]);
  const mode = await app.inject({ method: 'PUT', url: '/api/v1/admission/mode', payload: { mode: 'deny' } });
  assert.equal(mode.statusCode, 204);

  const page = AdmissionSchema.parse((await app.inject('/api/v1/admission?list=deny&limit=1')).json());
  assert.deepEqual(page, { mode: 'deny', sha1s: [sha1Of(1)], names: {}, next: sha1Of(1) });
  const rest = AdmissionSchema.parse((await app.inject(`/api/v1/admission?list=deny&after=${page.next}`)).json());
  assert.deepEqual(rest, { mode: 'deny', sha1s: ['ab'.repeat(20)], names: {}, next: null });
  const allowed = AdmissionSchema.parse((await app.inject('/api/v1/admission?list=allow')).json());
  assert.deepEqual(allowed.sha1s, []);
});

test('validates changes of an admission list and limits their size', async () => {
  const tracker = new MemoryTracker();
  await using app = await operatorsAppOf(tracker);
  const tooMany = Array.from({ length: MAX_ADMISSION_CHANGE + 1 }, (_, i) => sha1Of(i));
  const cases: [payload: unknown, status: number, message: RegExp][] = [
    [{ sha1s: [] }, 400, /body: sha1s must name at least one/],
    [{ sha1s: tooMany }, 400, /at most 1000 sha1s; split/],
    [{ sha1s: ['x'] }, 400, /sha1s\.0 must be the 40/],
    [{ sha1s: [sha1Of(1)], list: 'deny' }, 400, /list/],
    [{}, 400, /sha1s must be a list/],
    [{ sha1s: ['0'.repeat(70_000)] }, 413, /large/],
  ];
  for (const [payload, status, message] of cases) {
    const reply = await app.inject({ method: 'POST', url: '/api/v1/admission/allow', payload: payload as object });
    assert.equal(reply.statusCode, status, reply.body);
    assert.match(ErrorSchema.parse(reply.json()).error.message, message);
  }
  const full = await app.inject({
    method: 'POST',
    url: '/api/v1/admission/allow',
    payload: { sha1s: tooMany.slice(1) },
  });
  assert.equal(full.statusCode, 204, 'the largest allowed change fits into a body');
  const malformed = await app.inject({
    method: 'POST',
    url: '/api/v1/admission/allow',
    headers: { 'content-type': 'application/json' },
    payload: '{"sha1s":',
  });
  assert.equal(malformed.statusCode, 400);
});

test('returns 503 and the reason if the log does not accept a change', async () => {
  const tracker = new MemoryTracker();
  await using app = await operatorsAppOf(tracker);
  const reasons = [
    [new NotMasterError(undefined), 'NOT_MASTER'],
    [new UncertainError('the master went away'), 'UNCERTAIN'],
    [new LogFailedError('the disk is full'), 'LOG_FAILED'],
  ] as const;
  for (const [reason, code] of reasons) {
    tracker.failChangesWith = reason;
    const reply = await app.inject({ method: 'PUT', url: '/api/v1/admission/mode', payload: { mode: 'open' } });
    assert.equal(reply.statusCode, 503);
    assert.deepEqual(ErrorSchema.parse(reply.json()).error, { code, message: reason.message });
  }
});

test('imports a text of any type whole, or changes nothing', async () => {
  const tracker = new MemoryTracker();
  await using app = await operatorsAppOf(tracker);
  const send = (action: string, payload: string, headers = {}) =>
    app.inject({ method: 'POST', url: `/api/v1/admission/allow/import?action=${action}`, headers, payload });
  const form = { 'content-type': 'application/x-www-form-urlencoded' };
  const many = Array.from({ length: 2 * MAX_ADMISSION_CHANGE }, (_, n) => sha1Of(n)).join('\n');
  assert.deepEqual((await send('add', many, form)).json(), { added: 2_000, removed: 0, size: 2_000, mode: 'open' });
  for (const bad of ['', '# nothing', 'ERROR: no connection', `${sha1Of(1)}\n${sha1Of(2).slice(1)}`]) {
    const reply = await send('replace', bad, { 'content-type': 'text/plain' });
    assert.equal(reply.statusCode, 400, bad);
    assert.match(reply.json().error.message, /^nothing was changed/);
  }
  assert.deepEqual((await send('replace', sha1Of(5))).json(), { added: 0, removed: 1_999, size: 1, mode: 'open' });
});

test('stores each network in one notation, and refuses other text', async () => {
  const tracker = new MemoryTracker();
  await using app = await operatorsAppOf(tracker);
  const send = (method: 'POST' | 'DELETE', ...networks: string[]) =>
    app.inject({ method, url: '/api/v1/admission/networks', payload: { networks } });
  assert.equal((await send('POST', '192.0.2.7/24', ' 2001:DB8:0::1/32', '::ffff:198.51.100.1')).statusCode, 204);
  assert.equal((await send('DELETE', '192.0.2.255/24')).statusCode, 204);
  for (const bad of ['', '192.0.2.0/33', 'example.org', '192.0.2/24']) {
    assert.match((await send('POST', '10.0.0.0/8', bad)).json().error.message, /must be an address/);
  }
  const { blockedNetworks } = (await app.inject('/api/v1/admission/summary')).json();
  assert.deepEqual(blockedNetworks, ['2001:db8::/32', '198.51.100.1/32']);
});
