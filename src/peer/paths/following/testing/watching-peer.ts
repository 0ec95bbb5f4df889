import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { testNetwork } from '../../../../../test/harness/test-network.ts';
import { waitFor } from '../../../../../test/harness/wait-for.ts';
import { Logger, SILENT } from '../../../../runtime/logger.ts';
import { Scope } from '../../../../runtime/scope.ts';
import { PathKeys } from '../../../content/signing/path-keys.ts';
import { Peer } from '../../../control/peer.ts';
import { HashMemory } from '../../../store/create-torrent/hash-memory.ts';
import type { ShareOptions } from '../../share-path.ts';
import type { Policy } from '../policy.ts';
import { type WatchOptions, watcherOf } from '../watcher.ts';

export const NEVER_MS = 3_600_000;

export interface WatchSetting extends WatchOptions {
  /** Called between the scan and the hashing. */
  readonly beforeHashing?: () => Promise<void>;
  /** Called once, before the watcher learns that its first version is shared. */
  readonly afterSharing?: () => Promise<void>;
}

/** A real peer that watches paths in a temporary folder. */
export class WatchingPeer implements AsyncDisposable {
  readonly peer: Peer;
  readonly hashes: HashMemory;
  readonly #root: string;
  readonly #opened: Policy[] = [];

  static async open(): Promise<WatchingPeer> {
    const root = await realpath(await mkdtemp(join(tmpdir(), 'swarmkeeper-watch-')));
    const scope = Scope.root();
    const hashes = new HashMemory(join(root, 'hashes'), scope);
    const peer = await Peer.open({
      scope,
      hashes,
      dataFolder: join(root, 'peer'),
      pathKeys: new PathKeys(join(root, 'places.key'), new Logger(SILENT, 'peer')),
      cluster: { group: testNetwork().group, interfaces: ['127.0.0.1'] },
      host: '127.0.0.1',
      localDiscovery: false,
    });
    return new WatchingPeer(peer, hashes, root);
  }

  private constructor(peer: Peer, hashes: HashMemory, root: string) {
    this.hashes = hashes;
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
  async watch(name: string, { pace, beforeHashing, afterSharing, ...options }: WatchSetting = {}) {
    const [{ paths, contents, versions, keys }, path] = [this.peer, this.path(name)];
    /** The files of each version, as `PATH:LENGTH` with spaces between them. */
    const published: string[] = [];
    let lastNumber = 0;
    const share = async (how: ShareOptions) => {
      await beforeHashing?.();
      const shared = await paths.share(path, how);
      const files = shared.content
        .download!.info.files.filter(({ kind }) => kind === 'file')
        .map(({ path, length }) => `${path.slice(1).join('/')}:${length}`)
        .sort();
      // A file that was closed just before its scan is hashed again later, which makes no new version.
      if (shared.version!.number === lastNumber) return shared;
      lastNumber = shared.version!.number;
      if (published.push(files.join(' ')) === 1) await afterSharing?.();
      return shared;
    };
    const saved = {
      ...options,
      role: 'watch',
      id: '',
      sha1: '',
      path,
      mounts: [],
      isDirect: false,
      isPaused: false,
    } as const;
    // Even after half of this quiet, files count as settled, unless they were busy.
    const first = { ...options, pace: { quietMs: 60, pollMs: 50, rescanMs: NEVER_MS, ...pace } };
    const parts = {
      scope: this.peer.scope,
      contents,
      versions,
      keys,
      share,
      own: undefined,
      hashes: this.hashes,
      onChange: () => {},
    };
    const { policy: following, publishFirst } = watcherOf(saved, first, parts);
    await publishFirst(new AbortController().signal);
    this.#opened.push(following);
    following.start();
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
