import assert from 'node:assert/strict';
import type { FastifyInstance } from 'fastify';
import { API_DEFAULTS } from '../../src/api/tracker/api-settings.ts';
import { buildApp } from '../../src/api/tracker/app.ts';
import { Logger, SILENT } from '../../src/runtime/logger.ts';
import { MemoryTracker } from '../../test/harness/memory-tracker.ts';
import { anyList, anyNumber, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD'] as const;
const PATHS = [
  '/api/v1/cluster',
  '/api/v1/tables/CONTENTS',
  '/api/v1/cluster/step-down',
  '/api/v1/cluster/members/x',
  '/api/v1/contents',
  '/api/v1/admission',
  '/api/v1/admission/allow',
  '/api/v1/admission/deny',
  '/api/v1/settings',
  '/api/v1/site',
  '/api/v1/site/contents',
  '/api/v1/users',
  '/api/v1/users/a',
  '/api/v1/totals',
  '/announce',
  '/scrape',
  '/metrics',
];

let app: Promise<FastifyInstance> | undefined;

/** Requests to the API of an instance. An input is a line `METHOD ADDRESS` followed by the body. */
export const apiRequests: Target = {
  name: 'api-requests',
  covers: ['tracker/db-manager/listing/cursor.ts'],
  refusals: [],
  quickInputs: 50,
  tokens: ['?after=', '&limit=', '&sort=name', '&search=', '%', '"sha1s":['],
  sample(random) {
    const sha1s = anyList(random, 3, () => Buffer.from(exactBytes(random, 20)).toString('hex'));
    const query = new URLSearchParams({
      after: random.pick([`${sha1s[0]}.`, `${sha1s[0]}.5`, anyText(random).toWellFormed()]),
      cursor: random.pick(['0', `${'0'.repeat(16)}-${anyNumber(random)}`]),
      limit: String(anyNumber(random)),
      sort: random.pick(['sha1', 'name', 'size', 'x']),
      search: anyText(random).toWellFormed(),
    });
    const users = [{ id: 'a', passkey: sha1s[0], uploadFactor: anyNumber(random), expiresAt: anyNumber(random) }];
    const ofSites = [{ users }, { contents: [{ sha1: sha1s[0] }] }, { clientPrefixes: [anyText(random)] }];
    const body = JSON.stringify(
      spoil(random.pick<object>([{ sha1s }, { mode: 'allow' }, {}, ...ofSites]) as { mode: string }, random),
    );
    return Buffer.from(`${random.pick(METHODS)} ${random.pick(PATHS)}?${query}\n${body}`);
  },
  async check(input) {
    app ??= buildApp(new MemoryTracker(), { ...API_DEFAULTS, logger: new Logger(SILENT) });
    const text = Buffer.from(input).toString('latin1');
    const line = text.split('\n', 1)[0];
    const [method, ...address] = line.split(' ');
    const url = encodeURI(`/${address.join(' ').replace(/^\/+/, '')}`).replaceAll('%25', '%');
    if (!(METHODS as readonly string[]).includes(method) || url.includes('/events')) return;
    const { statusCode, body } = await (await app).inject({
      method: method as (typeof METHODS)[number],
      url,
      headers: { 'content-type': 'application/json' },
      payload: Buffer.from(text.slice(line.length + 1), 'latin1'),
    });
    // 503 is allowed: this instance is not the master, or the master is busy.
    assert.ok(statusCode < 500 || statusCode === 503, `${statusCode} ${body}`);
  },
};
