import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { testNetwork } from '../../../../../test/harness/test-network.ts';
import { waitFor } from '../../../../../test/harness/wait-for.ts';
import { Logger, SILENT } from '../../../../runtime/logger.ts';
import { PlaceKeys } from '../../../content/signing/place-keys.ts';
import { fileFilter } from '../../../control/file-filter.ts';
import { Peer } from '../../../control/peer.ts';
import { Followings, type WatchOptions } from '../followings.ts';
import type { WatchParts } from '../source/watched-source.ts';

export const NEVER_MS = 3_600_000;

export interface WatchSetting extends WatchOptions, Pick<WatchParts, 'pace' | 'watchFolder'> {
  /** Called between the scan and the hashing. */
  readonly beforeHashing?: () => Promise<void>;
  /** Called once, before the watcher learns that its first version is shared. */
  readonly afterSharing?: () => Promise<void>;
}

/** A real peer that watches paths in a temporary folder. */
export class WatchingPeer implements AsyncDisposable {
  readonly peer: Peer;
  readonly #root: string;
  readonly #opened: Followings<{ sha1: string }>[] = [];

  static async open(): Promise<WatchingPeer> {
    const root = await realpath(await mkdtemp(join(tmpdir(), 'swarmkeeper-watch-')));
    const peer = await Peer.open({
      dataFolder: join(root, 'peer'),
      places: new PlaceKeys(join(root, 'places.key'), new Logger(SILENT, 'peer')),
      cluster: { group: testNetwork().group, interfaces: ['127.0.0.1'] },
      host: '127.0.0.1',
      localDiscovery: false,
    });
    return new WatchingPeer(peer, root);
  }

  private constructor(peer: Peer, root: string) {
    this.peer = peer;
    this.#root = root;
  }

  path(name: string): string {
    return join(this.#root, name);
  }

  async write(name: string, text: string): Promise<void> {
    await mkdir(dirname(this.path(name)), { recursive: true });
    await writeFile(this.path(name), text);
  }

  /** Watches a path. By default there are no regular scans, so only events can cause a version. */
  async watch(name: string, { pace, watchFolder, beforeHashing, afterSharing, ...options }: WatchSetting = {}) {
    const { peer } = this;
    /** The files of each version, as `PATH:LENGTH` with spaces between them. */
    const published: string[] = [];
    const followings = new Followings<{ sha1: string }>(
      {
        ...{ peer, watchFolder, file: undefined, logger: new Logger(SILENT, 'peer') },
        // Even after half of this quiet, files count as settled, so no scan is published twice.
        pace: { quietMs: 60, pollMs: 50, rescanMs: NEVER_MS, ...pace },
        share: async (path, { source, signal }) => {
          await beforeHashing?.();
          const { content } = await peer.share(path, { ...source.choices, source, signal });
          const files = content.download!.info.files.map(({ path, length }) => `${path.slice(1).join('/')}:${length}`);
          if (published.push(files.join(' ')) === 1) await afterSharing?.();
          return content;
        },
        get: (wanted, how) => peer.get(wanted, how),
        remove: (sha1) => peer.remove(sha1),
        fileFilter,
        onChange: () => {},
      },
      [],
    );
    this.#opened.push(followings);
    await followings.watch(this.path(name), options, new AbortController().signal);
    const following = followings.at(this.path(name))!;
    return {
      following,
      published,
      publishes: (files: string) =>
        waitFor(`a version with ${files}`, () => published.at(-1) === files && following.state.state === 'current'),
      reports: (code: string) =>
        waitFor(code, () => (following.state.problem?.code === code ? following.state.problem : null)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#opened.map((each) => each.close()));
    await this.peer.close();
    await rm(this.#root, { recursive: true, force: true });
  }
}
