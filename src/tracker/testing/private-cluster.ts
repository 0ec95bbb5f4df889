import type { TestContext } from 'node:test';
import { hashPasskey } from '../answering/users/passkeys.ts';
import { STATUS_DONE } from '../base/messages/forward-messages.ts';
import type { PrivateChange } from '../base/user-records.ts';
import { MemoryUsers } from './memory-users.ts';
import { TestCluster } from './test-cluster.ts';

export const KEY = '0123456789abcdef0123456789abcdef';
export const ann = { id: 'ann', keyHash: hashPasskey(KEY) };
export const ANSWERED = /^200 d8:complete/;

/** The fields of a query. `from` is the last byte of the client's IP address: an IPv6 one from 100 on. */
export type Fields = Record<string, string | number>;

/** A private cluster with the user ann, and tables that follow its log. Requests go to a slave. */
export async function privateCluster(t: TestContext) {
  const cluster = new TestCluster(t);
  const tables = new MemoryUsers();
  cluster.onCommit = tables.parts.apply;
  const slave = cluster.instances[1];
  const change = async (change: PrivateChange) => {
    const outcome = slave.service.admin.ask({ type: 'change-private', change });
    await cluster.settle();
    const { status, body } = await outcome;
    if (status !== STATUS_DONE) throw JSON.parse(new TextDecoder().decode(body));
  };
  await change({ site: { isPrivate: true }, users: [ann] });
  const send = ({ from = 7, ...fields }: Fields = {}, path: 'announce' | 'scrape' = 'announce') => {
    const usual = { passkey: KEY, info_hash: 'a'.repeat(20), peer_id: '-XY1000-abcdefghijkl', port: 1, left: 1 };
    const query = Object.entries({ ...usual, ...fields }).map(([name, value]) => `${name}=${value}`);
    const network = Number(from) < 100 ? [192, 0, 2] : [0x20, 1, 0x0d, 0xb8, ...new Uint8Array(11)];
    const reply = { text: '' };
    slave.service.http.handle(
      { path: `/${path}`, query: query.join('&') },
      Uint8Array.of(...network, Number(from)),
      (status, body) => {
        reply.text = `${status} ${Buffer.from(body).toString('latin1')}`;
      },
    );
    return reply;
  };
  const ask = async (...request: Parameters<typeof send>) => {
    const reply = send(...request);
    await cluster.settle();
    return reply.text;
  };
  return { cluster, tables, slave, change, send, ask };
}
