import { join } from 'node:path';
import type { RunningProcess } from '../../harness/running-process.ts';
import { aria2 } from '../../peer-clients/aria2.ts';
import { libtorrent } from '../../peer-clients/libtorrent.ts';
import type { ClientOptions, OtherClient, OtherProgram, Seat } from '../../peer-clients/other-client.ts';
import { rtorrent } from '../../peer-clients/rtorrent.ts';
import { transmission } from '../../peer-clients/transmission.ts';

/** A client whose settings for trackers are its defaults. */
export interface Downloader {
  readonly name: string;
  /** True if it gets private torrents (BEP 27). */
  readonly isPrivate?: boolean;
  missing(): string | false;
  start(seat: Seat): Promise<Pick<OtherClient, 'add' | 'isComplete'>>;
}

const NO_OTHER_SOURCES: ClientOptions = { dht: false, pex: false, localDiscovery: false };

/** @param launcher that of our peer */
export function downloaders(launcher: string) {
  return {
    libtorrent: other(libtorrent),
    transmission: other(transmission),
    aria2: other(aria2),
    rtorrent: other(rtorrent),
    swarmkeeper: ours(launcher),
  } satisfies Record<string, Downloader>;
}

function other(program: OtherProgram): Downloader {
  return { name: program.name, missing: program.missing, start: (seat) => program.start(seat, NO_OTHER_SOURCES) };
}

/** `get` starts when the torrent is added, so its times include the start of the program. */
function ours(launcher: string): Downloader {
  return {
    name: 'Swarmkeeper',
    missing: () => false,
    async start({ homeFolder, run }) {
      let get: RunningProcess | undefined;
      return {
        async add({ source, folder }) {
          const what = 'magnet' in source ? source.magnet : source.torrent;
          const options = ['-o', folder, '--data', join(homeFolder, 'data'), '--no-local-discovery', '--json'];
          get = run(launcher, ['get', what, ...options]);
        },
        isComplete: async () => get?.jsonLines.some(({ event }) => event === 'done') ?? false,
      };
    },
  };
}
