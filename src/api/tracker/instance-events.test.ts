import assert from 'node:assert/strict';
import { get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { MIN_CLUSTER_MS } from '../event-limits.ts';
import { EVENT_SCHEMAS, type EventName, type Snapshot, type TimelineEvent } from '../event-schemas.ts';
import { EventStreams, MAX_STREAMS, streamText } from '../event-streams.ts';
import { ErrorSchema } from '../schemas.ts';
import { API_DEFAULTS } from './api-settings.ts';
import { type AppOptions, buildApp } from './app.ts';
import { earlyParts } from './early-parts.ts';

const logger = new Logger(SILENT);

async function serverOf(tracker: MemoryTracker, access: Partial<AppOptions> = {}) {
  const options = { ...API_DEFAULTS, logger, ...access };
  const early = earlyParts(tracker, options);
  const app = await buildApp(tracker, options, early);
  await app.listen({ host: '127.0.0.1', port: 0 });
  const { port } = app.server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}/api/v1/events`,
    changeAccess: (settings) => early.rules.change(settings),
    close: () => app.close(),
    [Symbol.asyncDispose]: () => app.close(),
  };
}

interface Heard {
  readonly event: EventName;
  readonly data: unknown;
}

/** A client of the event stream that validates every event against its schema. */
class Listener {
  readonly heard: Heard[] = [];
  readonly response: IncomingMessage;
  ended = false;
  #text = '';

  static async open(url: string, headers: Record<string, string> = {}): Promise<Listener> {
    return new Listener(await responseOf(url, headers));
  }

  private constructor(response: IncomingMessage) {
    this.response = response;
    response.setEncoding('utf8').on('data', (text: string) => this.#read(text));
    response.once('close', () => {
      this.ended = true;
    });
  }

  of(event: EventName): unknown[] {
    return this.heard.filter((each) => each.event === event).map(({ data }) => data);
  }

  #read(text: string): void {
    this.#text += text;
    const messages = this.#text.split('\n\n');
    this.#text = messages.pop()!;
    for (const message of messages) {
      const [, event, data] = /^event: (\w+)\ndata: (.*)$/.exec(message)!;
      this.heard.push({ event: event as EventName, data: EVENT_SCHEMAS[event as EventName].parse(JSON.parse(data)) });
    }
  }
}

function responseOf(url: string, headers: Record<string, string> = {}): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => get(url, { headers, agent: false }, resolve).once('error', reject));
}

test('starts a stream with a snapshot, then sends changes and a sample every second', async () => {
  const tracker = new MemoryTracker();
  const third = otherMember({ id: '00000000-0000-4000-8000-000000000003' });
  tracker.others = [otherMember(), third];
  tracker.tellEvent({ kind: 'started', member: { id: 'one', name: 'one' } });
  await using server = await serverOf(tracker);
  const listener = await Listener.open(server.url);
  assert.match(listener.response.headers['content-type']!, /^text\/event-stream/);
  assert.equal(listener.response.headers['cache-control'], 'no-store');
  const [snapshot] = (await waitFor(
    'the snapshot',
    () => listener.of('snapshot').length && listener.of('snapshot'),
  )) as Snapshot[];
  assert.deepEqual(
    snapshot.timeline.map(({ kind }) => kind),
    ['started'],
  );
  assert.equal(snapshot.cluster.members.length, 3);

  tracker.others = [otherMember({ alive: false }), third];
  tracker.tellStatus();
  tracker.tellEvent({ kind: 'died', member: { id: 'two', name: 'two' }, cause: 'refused' });
  await waitFor('the news', () => listener.of('timeline').length === 1);
  const [died] = listener.of('timeline') as TimelineEvent[];
  assert.deepEqual(
    [died.kind, died.cause, died.text],
    ['died', 'refused', 'two has died: nothing listens on its address'],
  );
  await waitFor('the cluster', () =>
    (listener.of('cluster') as Snapshot['cluster'][]).some(({ members }) => !members[1].alive),
  );
  tracker.counters.udpAnnounces += 10;
  await waitFor('a sample of it', () =>
    (listener.of('sample') as Snapshot['samples']).some(({ announces }) => announces > 0),
  );
  const late = await Listener.open(server.url);
  const [second] = (await waitFor(
    'the snapshot',
    () => late.of('snapshot').length && late.of('snapshot'),
  )) as Snapshot[];
  assert.deepEqual(
    second.timeline.map(({ kind }) => kind),
    ['died', 'started'],
    'newest first',
  );
  assert.ok(second.samples.length > 0);
  for (const each of [listener, late]) each.response.destroy();
});

test('sends the cluster at most four times per second, and now and then without a change', async () => {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember()];
  await using server = await serverOf(tracker);
  const beganAt = performance.now();
  const listener = await Listener.open(server.url);
  for (let told = 0; told < 30 || listener.of('cluster').length < 12; told++) {
    tracker.others = [otherMember({ lag: BigInt(told) })];
    tracker.tellStatus();
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  const changing = listener.of('cluster').length;
  const ms = performance.now() - beganAt;
  assert.ok(changing <= ms / MIN_CLUSTER_MS + 2, `${changing} in ${ms} ms`);
  // Without further changes, updated keepalive times still arrive.
  await waitFor('a cluster without news', () => listener.of('cluster').length >= changing + 2);
  listener.response.destroy();
});

test('ends the streams when the server closes', async () => {
  const server = await serverOf(new MemoryTracker());
  const listener = await Listener.open(server.url);
  await waitFor('the snapshot', () => listener.of('snapshot').length);
  await server.close();
  await waitFor('its end', () => listener.ended);
});

test('ends the streams of those who may no longer read, and no others', async () => {
  await using server = await serverOf(new MemoryTracker(), { viewerToken: 'the-first', adminToken: 'of-the-admin' });
  const listen = (token: string) => Listener.open(`${server.url}?access_token=${token}`);
  const [viewer, admin] = [await listen('the-first'), await listen('of-the-admin')];
  server.changeAccess({ viewerToken: 'the-second', adminToken: 'of-the-admin' });
  await waitFor('the end of one stream', () => viewer.ended);
  const heard = admin.of('sample').length;
  await waitFor('another sample', () => admin.of('sample').length > heard);
  admin.response.destroy();
});

test('refuses streams above the limit', async () => {
  await using server = await serverOf(new MemoryTracker());
  const all = await Promise.all(Array.from({ length: MAX_STREAMS }, () => Listener.open(server.url)));
  const refused = await responseOf(server.url);
  assert.equal(refused.statusCode, 503);
  const body = (await refused.toArray()).join('');
  assert.equal(ErrorSchema.parse(JSON.parse(body)).error.code, 'TOO_MANY');
  all[0].response.destroy();
  await waitFor('room', async () => {
    const response = await responseOf(server.url);
    response.destroy();
    return response.statusCode === 200;
  });
  for (const { response } of all) response.destroy();
});

test('disconnects a client that does not read, which limits its memory', () => {
  const streams = new EventStreams(100);
  const slow = new FakeResponse(1_000);
  const quick = new FakeResponse(0);
  for (const each of [slow, quick]) streams.open(each as never, {}, 'first');
  streams.send(streamText('sample', { a: '\n' }));
  assert.deepEqual([slow.written, slow.destroyed], [['first'], true]);
  assert.deepEqual([quick.written, quick.destroyed], [['first', 'event: sample\ndata: {"a":"\\n"}\n\n'], false]);
  assert.equal(streams.size, 1);
});

/** The parts of a response that EventStreams uses, with a given number of unread bytes. */
class FakeResponse {
  readonly written: string[] = [];
  readonly writableLength: number;
  destroyed = false;
  #onClose = () => {};

  constructor(writableLength: number) {
    this.writableLength = writableLength;
  }

  writeHead(): void {}

  write(text: string): void {
    this.written.push(text);
  }

  once(_event: 'close', listener: () => void): void {
    this.#onClose = listener;
  }

  destroy(): void {
    this.destroyed = true;
    this.#onClose();
  }
}
