import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import type { TestContext } from 'node:test';
import { createParser } from 'eventsource-parser';

export interface ServerSentEvent {
  readonly event: string;
  readonly data: unknown;
}

/** Returns an array that collects the server-sent events of a URL until the test ends. */
export async function listenTo(t: TestContext, url: string): Promise<ServerSentEvent[]> {
  const heard: ServerSentEvent[] = [];
  const asking = request(url);
  t.after(() => asking.destroy());
  asking.on('error', () => {});
  asking.end();
  const [answer] = await once(asking, 'response');
  assert.equal(answer.statusCode, 200, url);
  const parser = createParser({ onEvent: ({ event, data }) => event && heard.push({ event, data: JSON.parse(data) }) });
  answer.setEncoding('utf8').on('data', parser.feed);
  answer.on('error', () => {});
  return heard;
}
