import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { LocalGetOptions, LocalPeer } from '../../items/local-peer.ts';
import type { OpenPeerOptions } from '../../items/open-peer.ts';
import { HOST, Room } from '../../items/testing/room.ts';
import { entriesOf, readEntries, writeEntries } from '../stage/testing/random-trees.ts';

/** Keeps the message of a failed comparison short. */
export function brief(text: string): string {
  return text.length > 100 ? hash('sha1', text) : text;
}

/** Returns a function that adds a user's machine to one `Room`. Each has a folder `lesson`, to share or to download. */
export function lessonUsers(t: TestContext, localDiscovery = false) {
  const room = new Room(t);
  let count = 0;
  return async (keeps: OpenPeerOptions['keeps'] = 'everything') => {
    const name = `pc-${++count}`;
    const downloads = room.path(name);
    const open = (kept = keeps) => room.open(name, kept, { localDiscovery });
    const machine = {
      downloads,
      lesson: join(downloads, 'lesson'),
      peer: await open(),
      /** Opens another peer of the same user. */
      open,
      async restart() {
        await machine.peer.close();
        machine.peer = await open();
      },
      /** Makes `lesson` hold these entries (see `Entries`), and shares it. Returns its sha1. */
      async publish(entries: Readonly<Record<string, string>>) {
        writeEntries(machine.lesson, entriesOf(entries));
        return (await machine.peer.share(machine.lesson)).sha1;
      },
      start: (what: string, from: { peer: LocalPeer } | undefined, options: LocalGetOptions = {}) =>
        machine.peer.get(what, { peers: from ? [{ host: HOST, port: from.peer.port }] : [], ...options }),
      get: async (what: string, from: { peer: LocalPeer } | undefined, options?: LocalGetOptions) =>
        await (await machine.start(what, from, options)).completed(),
      entries: () => Object.fromEntries([...readEntries(machine.lesson)].map(([path, text]) => [path, brief(text)])),
      listed: () => machine.peer.contents.map(({ sha1 }) => sha1),
    };
    return machine;
  };
}
