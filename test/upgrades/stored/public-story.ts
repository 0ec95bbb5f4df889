import assert from 'node:assert/strict';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STOPPED } from '../../../src/bittorrent/bep15.ts';
import { percentEncode } from '../../../src/bittorrent/percent-encoding.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { publicationOf } from '../../../src/tracker/answering/testing/test-publication.ts';
import { TrackerApi } from '../../harness/tracker-api.ts';
import { UdpClient } from '../../harness/udp-client.ts';
import type { Instance } from '../../private/site.ts';
import { FILM, infoHashOf, peersOf, type Story, sha1Of } from './story.ts';

const NAMELESS = 0x22;
const ABANDONED = 0x3a;
const FIRST_VERSION = 0x4b;
const SECOND_VERSION = 0x5c;
const IMPORTED = 0x6d;
export const DENIED = 0x7e;

/** For `--opentracker-state`. */
export const DOWNLOAD_COUNTS = `${sha1Of(IMPORTED)}:29000000:42\n`;

interface Peer {
  readonly content: number;
  readonly port: number;
  readonly left: bigint;
  readonly host?: string;
  readonly urlData?: string;
}

export function publicStory(instance: Instance, level: number): Story {
  const api = new TrackerApi(instance);
  /** By port. */
  const staying = new Map<number, Peer>();
  const announce = async ({ content, host = '127.0.0.1', ...fields }: Peer, event = EVENT_NONE) => {
    await using client = await UdpClient.open(host, instance.clientPort);
    await client.announce({ infoHash: infoHashOf(content), event, ...fields });
  };
  const join = async (peer: Peer, event?: number) => {
    await announce(peer, event);
    staying.set(peer.port, peer);
  };
  const leave = async (port: number) => {
    await announce(staying.get(port)!, EVENT_STOPPED);
    staying.delete(port);
  };
  const named = (name: string, size: number) => `/announce?name=${encodeURIComponent(name)}&size=${size}`;
  const publish = (content: number, port: number, atMs: number) => {
    const publication = percentEncode(publicationOf(infoHashOf(content), atMs));
    return join({ content, port, left: 0n, urlData: `${named('lesson', atMs)}&published=${publication}` });
  };
  const renew = async () => {
    for (const peer of staying.values()) await announce(peer);
  };

  return {
    renew,
    async begin() {
      await join({ content: FILM, port: 1, left: 0n, urlData: named('Käse 映画.mkv', 5 * 2 ** 32) });
      for (const port of [2, 3, 4]) await join({ content: FILM, port, left: 2n ** 33n });
      await join({ content: FILM, port: 5, left: 5n, host: '::1' });
      await join({ content: FILM, port: 6, left: 6n, host: '::1' });
      await join({ content: ABANDONED, port: 7, left: 0n, urlData: named('abandoned', 7) });
      await publish(FIRST_VERSION, 8, 1_000);
      await api.addToList('allow', ...[FILM, 0x81, 0x82].map(infoHashOf));
      await api.addToList('deny', infoHashOf(0x91));
      await api.setAdmissionMode('deny');
    },
    async middle() {
      await join({ content: FILM, port: 2, left: 0n }, EVENT_COMPLETED);
      await leave(3);
      await join({ content: NAMELESS, port: 9, left: 9n });
      await api.removeFromList('allow', infoHashOf(0x81));
      for (const silent of [6, 7]) staying.delete(silent);
      await waitFor('two peers to expire', async () => {
        await renew();
        return (await peersOf(instance, ABANDONED)).length === 0 && (await peersOf(instance, FILM)).length === 4;
      });
    },
    async end() {
      await join({ content: FILM, port: 4, left: 0n }, EVENT_COMPLETED);
      await join({ content: NAMELESS, port: 10, left: 10n, host: '::1' });
      await leave(9);
      await publish(SECOND_VERSION, 11, 2_000);
      await api.addToList('deny', infoHashOf(DENIED));
      await api.removeFromList('deny', infoHashOf(0x91));
    },
    check(view) {
      const rows = view.contents.contents.map(({ name, seeders, leechers, completed }: Record<string, unknown>) => [
        name,
        seeders,
        leechers,
        completed,
      ]);
      assert.deepEqual(rows, [
        ['Käse 映画.mkv', 3, 1, 2],
        [null, 0, 1, 0],
        ['abandoned', 0, 0, 0],
        // From level 2 on, the second version replaces the first in the list.
        ...(level < 2 ? [['lesson', 1, 0, 0]] : []),
        ['lesson', 1, 0, 0],
        ...(level >= 3 ? [[null, 0, 0, 42]] : []),
      ]);
      assert.deepEqual(view['admission?list=allow'].sha1s, [FILM, 0x82].map(sha1Of));
      assert.deepEqual(view['admission?list=deny'].sha1s, [sha1Of(DENIED)]);
    },
  };
}
