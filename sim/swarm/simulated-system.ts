// Gives the peer the simulated system in place of Node's. This holds for the whole thread, and for all modules that it
// loads afterwards.

import { existsSync } from 'node:fs';
import { enableCompileCache, registerHooks } from 'node:module';
import { Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import type { Clock } from '../../src/runtime/clock.ts';
import type { openPeerIn } from './peer-process.ts';

const ROOT = new URL('../../', import.meta.url).href;
const SOURCE = `${ROOT}src/`;
const BUILTINS: Record<string, string> = {
  'node:dgram': './builtins/dgram.ts',
  'node:fs': './builtins/fs.ts',
  'node:fs/promises': './builtins/fs-promises.ts',
  'node:os': './builtins/os.ts',
  'node:sqlite': './builtins/sqlite.ts',
};

/** Each of these behaves like the module that it replaces, unless a crowd or a story asks for something else. */
const STAND_INS: Record<string, string> = {
  'bittorrent/metainfo-create.ts': './stand-ins/metainfo-create.ts',
  'peer/disk/copy-bytes.ts': './stand-ins/copy-bytes.ts',
  'peer/store/base/piece-hash.ts': './stand-ins/piece-hash.ts',
  'peer/store/reading/reading.ts': './stand-ins/reading.ts',
  'peer/store/base/shared-buffers.ts': './stand-ins/shared-buffers.ts',
  'peer/swarm/compression/compressible.ts': './stand-ins/compressible.ts',
  'peer/swarm/compression/zstd.ts': './stand-ins/zstd.ts',
};

const LOADED_LATER = [
  'peer/store/writing/open-contents.ts',
  'peer/base/manifest/chunker.ts',
  'sharing/update/stage/stage.ts',
  'sharing/items/get/web-downloads.ts',
  'sharing/items/share/previews/previews.ts',
];
const LOADED_LATER_IN_RELEASES = ['peer/control/web-downloads.ts', 'peer/control/previews/previews.ts'];

/** Call it once, before anything imports the peer. */
export async function simulateSystem(): Promise<void> {
  // Native calls would bypass the simulated system.
  process.env.SWARMKEEPER_PORTABLE = '1';
  process.env.SWARMKEEPER_CRASH_ON_BUG = '1';
  enableCompileCache();
  registerHooks({
    resolve(specifier, context, next) {
      if (!context.parentURL?.startsWith(SOURCE)) return next(specifier, context);
      const file = new URL(specifier, context.parentURL).href.slice(SOURCE.length);
      const replacement = BUILTINS[specifier] ?? STAND_INS[file];
      return next(replacement ? new URL(replacement, import.meta.url).href : specifier, context);
    },
  });
  // The simulated addresses may exist in the real network too.
  Socket.prototype.connect = () => {
    throw new Error('a simulated peer must not open a real connection');
  };
  await loadPeer(ROOT);
}

/** Loads the peer of an earlier release into the simulated system. @param folder has the source of that release */
export async function simulatedRelease(folder: string): Promise<typeof openPeerIn> {
  const root = `${pathToFileURL(folder).href}/`;
  registerHooks({
    resolve(specifier, context, next) {
      if (!context.parentURL?.startsWith(root)) return next(specifier, context);
      const replacement = specifier.startsWith('./world/') ? specifier : BUILTINS[specifier];
      return next(replacement ? new URL(replacement, import.meta.url).href : specifier, context);
    },
  });
  return await loadPeer(root);
}

/** Reading modules and compiling WebAssembly take real time, which must not pass during a run. */
async function loadPeer(root: string): Promise<typeof openPeerIn> {
  const peerProcess = await import(`${root}sim/swarm/peer-process.ts`);
  const paths = root === ROOT ? LOADED_LATER : [...LOADED_LATER, ...LOADED_LATER_IN_RELEASES];
  const modules = paths.map((path) => new URL(`src/${path}`, root));
  // An earlier release may lack some of them.
  for (const url of modules.filter((each) => root === ROOT || existsSync(each))) await import(url.href);
  await useSimulatedClock(root);
  return peerProcess.openPeerIn;
}

/** A few caches below the peer have no scope, and ask the system's clock for their age. */
async function useSimulatedClock(root: string): Promise<void> {
  const { currentProcess } = await import('./world/process.ts');
  const { SYSTEM_CLOCK } = await import(`${root}src/runtime/clock.ts`);
  Object.assign(SYSTEM_CLOCK, {
    now: () => currentProcess().clock.now(),
    unixMs: () => currentProcess().clock.unixMs(),
    after: (ms, callback) => currentProcess().clock.after(ms, callback),
    soon: (callback) => currentProcess().clock.soon(callback),
  } satisfies Clock);
}
