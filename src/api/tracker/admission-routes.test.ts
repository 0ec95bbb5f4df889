import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { LogFailedError, NotMasterError, UncertainError } from '../../cluster/replicated-log.ts';
import { AdmissionSchema, ErrorSchema, MAX_ADMISSION_CHANGE } from '../schemas.ts';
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
  assert.deepEqual(page, { mode: 'deny', sha1s: [sha1Of(1)], next: sha1Of(1) });
  const rest = AdmissionSchema.parse((await app.inject(`/api/v1/admission?list=deny&after=${page.next}`)).json());
  assert.deepEqual(rest, { mode: 'deny', sha1s: ['ab'.repeat(20)], next: null });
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
