import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { HashMemory } from '../../../peer/store/create-torrent/hash-memory.ts';
import { inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { EntryLoop } from '../../entries/entry-loop.ts';
import { PrivateFiles } from '../../entries/private-files.ts';
import type { SharePathOptions } from '../../entries/share-path.ts';
import { Peer } from '../../items/peer.ts';
import { PathKeys } from '../../versions/signing/path-keys.ts';
import { type WatchOptions, watcherOf } from '../watcher.ts';
import type { WatcherTime } from './watcher-time.ts';

export const NEVER_MS = 3_600_000;
/** Even after half of this quiet, files count as settled, so no scan is published twice. */
const QUICK_PACE = { quietMs: 60, pollMs: 50 };

export interface WatchSetting extends WatchOptions {
  /** Replaces the system's clock. The watcher then has its usual pace. */
  readonly time?: WatcherTime;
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
  readonly #opened: Scope[] = [];

  static async open(): Promise<WatchingPeer> {
    const root = await realpath(await mkdtemp(join(tmpdir(), 'swarmkeeper-watch-')));
    const scope = inProcessScope();
    const hashes = new HashMemory(join(root, 'hashes'), scope);
    const peer = await Peer.open({
      scope,
      hashes,
      dataFolder: join(root, 'peer'),
      pathKeys: new PathKeys(join(root, 'places.key'), scope),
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
  async watch(name: string, { time, pace, beforeHashing, afterSharing, ...options }: WatchSetting = {}) {
    const { paths, contents, versions, keys } = this.peer;
    const path = this.path(name);
    /** The files of each version, as `PATH:LENGTH` with spaces between them. */
    const published: string[] = [];
    const share = async (how: SharePathOptions) => {
      await beforeHashing?.();
      const shared = await paths.share(path, how);
      const files = [...shared.content.download!.info.files]
        .filter(({ kind }) => kind === 'file')
        .map(({ path, length }) => `${path.slice(1).join('/')}:${length}`)
        .sort();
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
    } as const;
    const scope = this.peer.scope.child(time && { clock: time.clock, machine: time.machine });
    this.#opened.push(scope);
    const first = { ...options, pace: { ...(!time && QUICK_PACE), rescanMs: NEVER_MS, ...pace } };
    const privateFiles = new PrivateFiles(this.#root, undefined, scope);
    const parts = { scope, contents, versions, keys, privateFiles, share, own: undefined, hashes: this.hashes };
    const { source, publishFirst } = watcherOf(saved, first, parts);
    const shared = publishFirst(scope);
    await (time?.passWhile(shared) ?? shared);
    const following = new EntryLoop({ path, saveSource: async () => {} }, { scope, contents });
    scope.defer(() => following.close());
    await following.steer(async () => following.setSource(source, false));
    const until = time ? time.passUntil.bind(time) : waitFor;
    return {
      following,
      published,
      publishes: (files: string) =>
        until(`a version with ${files}`, () => published.at(-1) === files && following.status!.state === 'current'),
      reports: (code: string) =>
        until(code, () => (following.status!.problem?.code === code ? following.status!.problem : null)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#opened.map((each) => each.close()));
    await this.peer.close();
    await rm(this.#root, { recursive: true, force: true });
  }
}
