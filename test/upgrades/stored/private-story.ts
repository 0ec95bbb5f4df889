import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { ANNOUNCE_LIFETIME_MS, type ClientReport, sendReport } from '../../private/send-report.ts';
import { type Instance, Site } from '../../private/site.ts';
import { FILM, infoHashOf, peersOf, type Story, sha1Of } from './story.ts';

const FREE = 0x22;
export const REMOVED = 0x3a;
export const REMOVAL_REASON = 'a duplicate';

/** The last announce of Ann's client in the film. She may have only one there, and her uploads count three times. */
export const ANN: ClientReport = { ...clientOf('ann', FILM, 1), uploaded: 2 ** 24, downloaded: 4_000, left: 0 };

/** Returns a client that has not announced yet. */
export function clientOf(user: string, content: number, port: number): ClientReport {
  return {
    passkey: passkeyOf(user),
    infoHash: infoHashOf(content),
    peerId: Buffer.from(`-qB5020-${String(port).padStart(12, '0')}`),
    key: port,
    port,
    event: undefined,
    uploaded: 0,
    downloaded: 0,
    left: 4_000,
  };
}

/** @throws AssertionError if the announce is refused or not acknowledged */
export async function announce({ clientPort: port }: Instance, report: ClientReport, host = '127.0.0.1') {
  assert.ok(await sendReport(report, { protocol: 'http', host, port, shape: 0 }, ANNOUNCE_LIFETIME_MS));
}

export function privateStory(instance: Instance, level: number): Story {
  const site = new Site();
  const change = (path: string, body: object) => site.change(instance, path, body);
  /** By port. */
  const staying = new Map<number, ClientReport>();
  const send = (report: ClientReport) => announce(instance, report, report.port === 3 ? '::1' : '127.0.0.1');
  const start = async (user: string, content: number, port: number) => {
    staying.set(port, clientOf(user, content, port));
    await report(port, { event: 'started' });
  };
  const report = async (port: number, fields: Partial<ClientReport>) => {
    const next = { ...staying.get(port)!, ...fields };
    await send(next);
    if (next.event === 'stopped') staying.delete(port);
    else staying.set(port, { ...next, event: undefined });
  };
  const renew = async () => {
    for (const client of staying.values()) await send(client);
  };
  const user = (id: string, fields: object = {}) => ({ id, passkey: passkeyOf(id), ...fields });

  return {
    renew,
    async begin() {
      await change('site', { isPrivate: true, uploadFactor: 2, peersPerContent: 1, clientPrefixes: ['-qB'] });
      await change('users', {
        users: [
          user('ann', { uploadFactor: 1.5 }),
          user('bob', { downloadFactor: 0.5, peersPerContent: 3, expiresAt: Date.UTC(2200, 0) }),
          user('cid'),
          user('dan'),
          user('eve'),
        ],
      });
      const contents = [{ sha1: sha1Of(FILM) }, { sha1: sha1Of(FREE), downloadFactor: 0 }, { sha1: sha1Of(REMOVED) }];
      await change('site/contents', { contents });
      await start('ann', FILM, 1);
      for (const port of [2, 3]) await start('bob', FILM, port);
      await start('bob', FREE, 4);
      await start('cid', FILM, 5);
      await start('dan', FREE, 6);
      await start('ann', REMOVED, 7);
      await start('eve', FILM, 8);
      for (const port of staying.keys()) await report(port, { uploaded: 100, downloaded: 1_000, left: 3_000 });
    },
    async middle() {
      await report(1, { event: 'completed', uploaded: 200, downloaded: 4_000, left: 0 });
      await report(7, { event: 'stopped', uploaded: 300 });
      // A removal advances the feeds. All instances must number them alike, whichever program applies it.
      staying.delete(5);
      await change('users', { remove: ['cid'] });
      if (level >= 4) {
        await change('site', { maxDownloads: 9, deniedClientPrefixes: ['-qB3'] });
        await change('site/contents', {
          contents: [{ sha1: sha1Of(FREE), downloadFactor: 0, secondHash: sha1Of(0x4b) }],
        });
        await change('totals', { totals: [{ user: 'bob', sha1: sha1Of(FREE), uploadFactor: 4, completions: 7 }] });
      }
      staying.delete(6);
      await waitFor('the clients of Cid and Dan to expire', async () => {
        // Each announce is a log entry, and makes the fixture larger.
        await pause(3_000);
        await renew();
        return (await peersOf(instance, FILM)).length === 4 && (await peersOf(instance, FREE)).length === 1;
      });
    },
    async end() {
      await change('site/contents', { remove: [sha1Of(REMOVED)], ...(level >= 4 && { reason: REMOVAL_REASON }) });
      staying.delete(8);
      await change('users', { remove: ['eve'], users: [{ id: 'dan', isEnabled: false }, user('fay')] });
      await report(1, ANN);
      await report(4, { uploaded: 500, downloaded: 2_000, left: 2_000 });
      await start('fay', FREE, 9);
      if (level >= 4) {
        await change('users/bob/clients/remove', { peerId: Buffer.from(staying.get(2)!.peerId).toString('hex') });
        staying.delete(2);
      }
    },
    check(view) {
      const rows = view.users.users.map((each: Record<string, unknown>) =>
        ['id', 'uploaded', 'downloaded', 'creditedUpload', 'creditedDownload'].map((name) => each[name]),
      );
      assert.deepEqual(rows, [
        ['ann', ANN.uploaded + 300, 5_000, 3 * (ANN.uploaded + 300), 5_000],
        ['bob', 700, 4_000, level >= 4 ? 3_800 : 1_400, 1_000],
        ['dan', 100, 1_000, 200, 0],
        ['fay', 0, 0, 0, 0],
      ]);
      if (level < 4) return;
      const present = view.clients.pairs.flatMap(({ clients }: { clients: { user: string }[] }) => clients);
      assert.deepEqual(present.map(({ user }: { user: string }) => user).sort(), ['ann', 'bob', 'bob', 'fay']);
    },
  };
}

function passkeyOf(user: string): string {
  return user.padEnd(32, '0');
}
