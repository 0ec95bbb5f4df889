import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { MAX_NOTICE_BYTES } from './mdns-notice.ts';
import { type Heard, MdnsSocket } from './mdns-socket.ts';
import { advertise } from './service-discovery.ts';

async function open(t: TestContext, domain: string) {
  const mdns = new MdnsSocket({ host: '127.0.0.1', domain });
  t.after(() => mdns.close());
  await mdns.ready;
  return mdns;
}

const newDomain = () => `${randomBytes(6).toString('hex')}.local`;
const next = (mdns: MdnsSocket, topic: string) => new Promise<Heard>((resolve) => mdns.on(topic, resolve));

test('a question reaches the other sockets of its domain and topic, and their answer comes back', async (t) => {
  const domain = newDomain();
  const [asker, other, stranger] = [await open(t, domain), await open(t, domain), await open(t, `x.${domain}`)];
  const data = randomBytes(MAX_NOTICE_BYTES);
  other.on('echo', (heard) => heard.answer(heard.data));
  const answered = next(asker, 'echo');
  stranger.tell('echo', Buffer.from('another domain'));
  other.tell('weather', Buffer.from('another topic'));
  asker.ask('echo', data);
  const heard = await answered;
  assert.deepEqual([heard.kind, heard.host, heard.data], ['answer', '127.0.0.1', data]);
  assert.throws(() => asker.ask('echo', randomBytes(MAX_NOTICE_BYTES + 1)), RangeError);
});

test('a .local name resolves to the address that its machine answers', async (t) => {
  const service = await advertise({ type: '_test._udp', name: 'test', port: 1, text: [] }, ['127.0.0.1']);
  t.after(() => service.close());
  const mdns = await open(t, newDomain());
  assert.deepEqual(await mdns.resolve('Swarmkeeper-127-0-0-1.local'), ['127.0.0.1']);
  assert.deepEqual(await mdns.resolve(newDomain(), AbortSignal.abort()), []);
});
