import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { FeedSchema } from '../../src/api/private-schemas.ts';
import { encodeAnnounceRequest, encodeConnectRequest, parseReply } from '../../src/bittorrent/bep15.ts';
import { parseTrackerTarget } from '../../src/bittorrent/tracker-target.ts';
import { parsePasskeyList } from '../../src/cli/admin/private/passkey-list.ts';
import { CommandError } from '../../src/cli/command-error.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { NO_SHORTAGES } from '../../src/tracker/answering/table-room.ts';
import { hashPasskey } from '../../src/tracker/answering/users/passkeys.ts';
import { DEFAULTS } from '../../src/tracker/base/configuration.ts';
import { newCounters } from '../../src/tracker/base/counters.ts';
import { BatchError, BatchWriter } from '../../src/tracker/base/log/operations.ts';
import { encodeChange } from '../../src/tracker/base/log/private-operations.ts';
import { writeDeparture, writeReport } from '../../src/tracker/base/log/reports.ts';
import { NEW_SITE, NEW_USER, PASSKEY, USER_ID } from '../../src/tracker/base/user-records.ts';
import { ClientService } from '../../src/tracker/front-ends/client-service.ts';
import { AppliedIndex } from '../../src/tracker/state/applied-index.ts';
import { DEFAULT_LIMITS } from '../../src/tracker/swarms/swarm-table.ts';
import { MemoryUsers, reportOf } from '../../src/tracker/testing/memory-users.ts';
import { writeLevel3Change, writeLevel3Report } from '../../src/tracker/testing/write-old-operations.ts';
import { MemorySocket } from '../../test/harness/memory-socket.ts';
import { anyList, anyNumber, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const KEY = '0123456789abcdef'.repeat(2);
const CLIENT = { host: '127.0.0.1', port: 40_000 };

/** A private master without network and disk, with one user. */
async function startMaster() {
  // The service counts on these limits. In a smaller table a batch would fail, and be repeated during a later input.
  const users = new MemoryUsers(DEFAULT_LIMITS);
  const { log, state } = users.parts;
  state.setSecret(new Uint8Array(16));
  await users.change({
    site: { isPrivate: true, peersPerContent: 2 },
    users: [{ id: 'ann', keyHash: hashPasskey(KEY) }],
  });
  const options = { log, state, applied: new AppliedIndex(0n), counters: newCounters(), serving: DEFAULTS.serving };
  const service = new ClientService({ ...options, shortages: NO_SHORTAGES });
  const socket = new MemorySocket(4);
  service.serve(socket);
  socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(1) });
  const { connectionId } = parseReply(socket.sent[0].bytes, 4) as { connectionId: bigint };
  return { users, log, service, socket, connectionId };
}

let master: ReturnType<typeof startMaster> | undefined;

const anyUrl = (random: Random) =>
  random.pick([`/${KEY}/announce?`, `/announce/${KEY}?`, `/announce.php?passkey=${KEY}&`]);

/** Requests to a private tracker: the target of an HTTP request if the input begins with a slash, and otherwise a datagram. */
export const privateRequests: Target = {
  name: 'private-requests',
  covers: [
    'tracker/answering/users/passkeys.ts',
    'tracker/answering/users/private-gate.ts',
    'tracker/answering/users/private-datagrams.ts',
  ],
  refusals: [],
  tokens: ['passkey=', '&key=', '&uploaded=', '&event=started', '/scrape'],
  keepsState: true,
  quickInputs: 200,
  async sample(random) {
    master ??= startMaster();
    const port = random.integer(0, 3);
    if (random.chance(0.5)) {
      const event = random.pick(['started', 'completed', 'stopped', '']);
      const counters = `uploaded=${anyNumber(random)}&downloaded=${random.integer(0, 99)}&left=${random.integer(0, 1)}`;
      const ids = `info_hash=${'h'.repeat(20)}&peer_id=${String(port).repeat(20)}&key=${encodeURIComponent(anyText(random).toWellFormed())}`;
      return Buffer.from(`${anyUrl(random)}${ids}&port=${port}&event=${event}&${counters}`);
    }
    const [uploaded, downloaded] = [0, 1].map(() => Buffer.from(exactBytes(random, 8)).readBigUint64BE() >> 1n);
    const ids = { infoHash: new Uint8Array(20), peerId: new Uint8Array(20).fill(port) };
    const request = { connectionId: (await master).connectionId, transactionId: 7, ...ids, port, left: 0n };
    return encodeAnnounceRequest({
      ...request,
      uploaded,
      downloaded,
      event: random.integer(0, 3),
      urlData: anyUrl(random),
    });
  },
  async check(input) {
    master ??= startMaster();
    const { users, log, service, socket } = await master;
    const text = Buffer.from(input).toString('latin1');
    const target = parseTrackerTarget(text);
    let isServed = false;
    log.proposed.length = 0;
    socket.sent.length = 0;
    if (target === undefined) {
      socket.arrive({ ...CLIENT, bytes: input });
    } else {
      service.http.handle(target, Uint8Array.of(127, 0, 0, 1), (_, body) => {
        isServed = !Buffer.from(body).includes('failure reason');
      });
    }
    do await setImmediate();
    while (service.groups.writer.operations > 0);
    isServed ||= socket.sent.some(({ bytes }) => ['announce', 'scrape'].includes(parseReply(bytes, 4).action));
    // The options of a datagram may cut the passkey into pieces.
    const mayHaveKey = text.includes(KEY) || (target === undefined && text.split('\x02').length > 2);
    assert.ok(mayHaveKey || (!isServed && log.proposed.length === 0), 'a request without the passkey had an effect');
    FeedSchema.parse(await users.ask('feed', { limit: 20 }));
  },
};

/** The operations of a private tracker, applied to memory and to the tables. */
export const privateBatches: Target = {
  name: 'private-batches',
  covers: [
    'tracker/base/log/old-operations.ts',
    'tracker/base/log/private-operations.ts',
    'tracker/base/log/reports.ts',
    'tracker/db-manager/users/private-writer.ts',
  ],
  refusals: [BatchError],
  tokens: ['null', '1e999', '-1', '"users":[{}]'],
  quickInputs: 100,
  sample(random) {
    const writer = new BatchWriter(8_192);
    const site = { ...NEW_SITE, isPrivate: true, peersPerContent: random.integer(0, 1) };
    const sha1 = '61'.repeat(20);
    const contents = [{ sha1, uploadFactor: 2, downloadFactor: 0.5, secondHash: '62'.repeat(20), removalReason: null }];
    const totals = [{ user: 'a', sha1, uploaded: 3 }];
    const change = { site, removeUsers: ['b'], users: [{ id: 'a', ...NEW_USER }], contents, totals, feedId: 'f' };
    const encoded = encodeChange(change);
    if (random.chance(0.5)) writer.encoded(encoded, encoded.length);
    else writeLevel3Change(writer, change);
    for (let time = random.integer(0, 9); time < 12; time++) {
      const kind = random.pick([{}, { peerId: '' }, { isIpv6: true }, { secondHash: 'b'.repeat(20) }]);
      const report = reportOf({
        user: 'a',
        time,
        event: random.integer(0, 3),
        uploaded: random.integer(0, 9),
        ...kind,
      });
      if (random.chance(0.2)) writeDeparture(writer, report);
      else (report.peerId === '' ? writeLevel3Report : writeReport)(writer, report);
    }
    return writer.take(0);
  },
  async check(input) {
    const users = new MemoryUsers();
    using _ = users.parts.db;
    users.parts.apply(input);
    await users.ask('users', { limit: 9 });
    await users.ask('clientsFeed', { limit: 9 });
  },
};

/** Files for `users import`. */
export const passkeyLists: Target = {
  name: 'passkey-lists',
  covers: ['passkey-list', 'passkey-header', 'rule-columns', 'exported-table'].map(
    (name) => `cli/admin/private/${name}.ts`,
  ),
  refusals: [CommandError],
  tokens: [
    '"',
    ',',
    '\t',
    '|',
    '\r\n',
    '#',
    KEY,
    'id,passkey\n',
    'id,key,enabled,expires\n',
    'passkey|note|id\n',
    'id  key\n--  ---\n',
  ],
  sample(random) {
    const line = () =>
      `${random.integer(0, 9)}${random.pick([',', ' ', '\t'])}${Buffer.from(exactBytes(random, 16)).toString('hex')}`;
    return Buffer.from(anyList(random, 6, () => (random.chance(0.8) ? line() : anyText(random))).join('\n'));
  },
  check(input) {
    const { users } = parsePasskeyList(Buffer.from(input).toString());
    assert.ok(users.every(({ id, passkey }) => USER_ID.test(id) && PASSKEY.test(passkey)));
    assert.equal(new Set(users.map(({ passkey }) => passkey)).size, users.length);
  },
};
