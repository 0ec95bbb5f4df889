import assert from 'node:assert/strict';
import { TrackerApi } from '../../harness/tracker-api.ts';
import { UdpClient } from '../../harness/udp-client.ts';
import type { Instance } from '../../private/site.ts';

/** The replies of an instance, by the path of the request. */
export type View = Record<string, Json>;
// biome-ignore lint/suspicious/noExplicitAny: the replies of all releases have no common schema
type Json = any;

/** These say where the reader is, not what is stored. */
const POSITIONS = new Set(['appliedIndex', 'ageMs', 'cursor']);
/** Cluster time stands still while no instance runs, so the dates move. Only their presence stays. */
const DATES = new Set(['sharedAt', 'lastSeen', 'firstAnnounceAt', 'lastAnnounceAt']);

/** Reads all that a release of this feature level can show. The instance may run any release from that one on. */
export async function readView(
  instance: Instance,
  { level, kind }: { level: number; kind: 'public' | 'private' },
): Promise<View> {
  const view: View = {};
  const read = async (path: string) => {
    view[path] = JSON.parse(await textOf(instance, path), (name, value) => {
      if (POSITIONS.has(name)) return undefined;
      return DATES.has(name) && value !== null ? 'a date' : value;
    });
    assert.ok(!view[path].next && !view[path].hasMore, `${path} has a second page`);
    return view[path];
  };
  const sha1s: string[] = (await read('contents')).contents.map(({ sha1 }: Json) => sha1);
  for (const sha1 of sha1s) await read(`contents/${sha1}`);
  for (const list of ['allow', 'deny']) await read(`admission?list=${list}`);
  if (kind === 'public') {
    // The API answers from the tables, and a scrape from memory.
    await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
    view.scrape = (await client.scrape(sha1s.map((sha1) => Buffer.from(sha1, 'hex')))).entries;
    return view;
  }
  for (const path of ['site', 'site/contents', 'totals']) await read(path);
  for (const { id } of (await read('users')).users) await read(`users/${id}`);
  if (level >= 4) await read('clients');
  return view;
}

/** Asserts that every field of the old view has its value. Later releases may have further fields, but no further items. */
export function assertSameView(actual: View, expected: View): void {
  assert.deepEqual(withFieldsOf(expected, actual), expected);
}

/** @param path after `/api/v1/` */
export async function textOf(instance: Instance, path: string): Promise<string> {
  const { status, body } = await new TrackerApi(instance).request('GET', `/api/v1/${path}`);
  assert.equal(status, 200, `${path}: ${body}`);
  return body.toString();
}

function withFieldsOf(model: Json, value: Json): Json {
  if (typeof model !== 'object' || typeof value !== 'object' || model === null || value === null) return value;
  if (Array.isArray(value)) return value.map((item, at) => withFieldsOf(model[at], item));
  return Object.fromEntries(Object.keys(model).map((name) => [name, withFieldsOf(model[name], value[name])]));
}
