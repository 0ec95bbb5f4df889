import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { FOCUSES } from './scenario/focuses.ts';
import type { Focus } from './scenario/run-seed.ts';

interface PlantedFault {
  /** By their files below `src/`. Each `right` text must occur there exactly once. */
  readonly edits: Readonly<Record<string, readonly { readonly right: string; readonly wrong: string }[]>>;
  /** Where a test searches for it. Many seeds must find it there, because each change of the peer changes which do. */
  readonly focus: Focus;
  /** The check that must find it, if others may find it sooner. */
  readonly check?: string;
}

/** Faults of kinds that the peer once had. They show that the simulation would find the next one. */
export const FAULTS = {
  /** Nothing handles an error during hashing. */
  'hashing-unguarded': {
    focus: { story: 'get', actions: ['disk error in recheck'] },
    edits: {
      'peer/content/content-loop.ts': [
        {
          right: 'this.#stepFailed(name, error as StoreError, signal.aborted);',
          wrong: "if (name === 'hash') throw error; this.#stepFailed(name, error, signal.aborted);",
        },
      ],
    },
  },
  /** A resume claims the files although pieces are still unverified. */
  'claim-ends-hashing': {
    focus: { story: 'get', actions: ['pause around recheck'] },
    edits: {
      'peer/content/next-state.ts': [
        {
          right: "state.name !== 'hashing' && needsHashing(desired, download)",
          wrong: "state.name !== 'hashing' && (desired.allUnverified || desired.unverifiedPieces)",
        },
        {
          right: "{ name: 'hashing' }, because: state.name === 'opening'",
          wrong: "{ name: state.name === 'paused' ? 'claiming' : 'hashing' }, because: state.name === 'opening'",
        },
        { right: '{ picker, manifest }: Download, shown', wrong: '{ picker, manifest, unverified }: Download, shown' },
        { right: 'if (!picker.isDone || ', wrong: 'if (!picker.isDone || unverified.pieces.count > 0 || ' },
      ],
    },
  },
  /** A download that closes while it waits for the store still takes a thread. */
  'thread-after-close': {
    focus: { story: 'copies', actions: ['close overtakes'] },
    edits: {
      'peer/swarm/piece-filler.ts': [{ right: 'signal.throwIfAborted();', wrong: '' }],
      'peer/store/reuse/earlier-versions.ts': [
        { right: 'import type { Scope }', wrong: 'import { Scope }' },
        { right: 'if (!stored || scope.isClosed)', wrong: 'if (!stored)' },
        {
          right: '??= newReader(scope)',
          wrong: '??= newReader(scope.isClosed ? Scope.root(scope.environment) : scope)',
        },
      ],
    },
  },
  /** The wait for a name begins after the peer has closed. */
  'wait-after-close': {
    focus: { story: 'follow', actions: ['ask and close'] },
    edits: {
      'sharing/items/get/awaited-names.ts': [
        { right: 'import type { Scope }', wrong: 'import { Scope }' },
        {
          right: 'this.#scope.child()',
          wrong: 'this.#scope.isClosed ? Scope.root(this.#scope.environment) : this.#scope.child()',
        },
      ],
    },
  },
  /** A follower does not report the files that a switch has renamed, if the next version comes meanwhile. */
  'version-overtakes-switch': {
    focus: { story: 'follow', actions: ['version overtakes'] },
    edits: {
      'sharing/follow/follower.ts': [{ right: 'renamed.length > 0 && !this.#hasArrived(overtaken!)', wrong: 'false' }],
    },
  },
  /** A machine ignores the sender's proof for another source folder. */
  'key-of-the-folder': {
    focus: { story: 'nightly', actions: ['rename the source'] },
    edits: {
      'sharing/send/arrival.ts': [{ right: '{ ...offered, proven }', wrong: 'offered' }],
    },
  },
  /** A shared file that the peer has restored counts as a download. */
  'original-deleted': {
    focus: { story: 'original', actions: ['save over it'] },
    edits: {
      'peer/store/ownership/originals.ts': [{ right: "() => sharedAs === 'originals'", wrong: '() => false' }],
    },
  },
  /** Repeating `get URL` without `--share` lists the file as private, and keeps sharing it. */
  'private-stays-shared': {
    focus: { story: 'url', actions: ['get in private'] },
    edits: {
      'sharing/urls/shared-file.ts': [
        { right: 'request ? request.isShared && !isPaused', wrong: 'request ? !isPaused' },
      ],
      'sharing/items/status/status-list.ts': [
        { right: ' && entry.contents.every((content) => content.isPrivate)', wrong: '' },
      ],
    },
  },
  /** A machine reports success for the same bytes in another folder. */
  'copy-elsewhere-counts': {
    focus: { story: 'twins', actions: ['trial and release'] },
    edits: {
      'sharing/send/destination.ts': [
        { right: 'if (same && !entry && isInPlace(same, own, arrival))', wrong: 'if (same)' },
      ],
    },
  },
  /** Undoing an interrupted version makes the receiver forget the present one. */
  'undo-loses-folder': {
    focus: { story: 'nightly', actions: ['interrupt and undo'] },
    edits: {
      'sharing/send/destination.ts': [
        {
          right: "keep : { action: 'cancel', entry }",
          wrong: "keep : { action: 'update', entry, obsolete: [content] }",
        },
      ],
    },
  },
  /** A path takes over the recipients of an equal one. */
  'equal-folders-merge': {
    focus: FOCUSES['equal-folders'],
    check: 'wrong-recipient',
    edits: {
      'sharing/entries/same-bytes.ts': [{ right: 'if (listed.sent || hasAudience(listed))', wrong: 'if (false)' }],
      'sharing/entries/path-hash.ts': [
        { right: 'return await isDeliveredElsewhere(plain, peer);', wrong: 'return false;' },
      ],
      'sharing/items/share/previews/send-plan.ts': [{ right: 'entryId === entry.id', wrong: 'true' }],
    },
  },
  /** Sharing a path ends the share of an equal one. */
  'twin-ends-share': {
    focus: FOCUSES['shared-twin'],
    edits: {
      'sharing/entries/share-path.ts': [{ right: "if (verdict === 'serve') await twins.addOpen(listed);", wrong: '' }],
    },
  },
  /** `--update` discards the files of a folder that was sent without it. */
  'update-deletes-other-folder': {
    focus: FOCUSES['other-folder'],
    check: 'lost-file',
    edits: {
      'sharing/send/replaced-folder.ts': [{ right: 'if (wasUpdate)', wrong: 'if (true)' }],
    },
  },
  /** Folders of one name sign with the same key. */
  'update-reaches-followers': {
    focus: FOCUSES.follower,
    check: 'foreign-version',
    edits: {
      'sharing/versions/publisher.ts': [
        { right: 'keyOf(path, audience,', wrong: "keyOf(path.split('/').at(-1), audience," },
      ],
      'sharing/send/deliveries/delivered-version.ts': [
        {
          right: '  const name = nameOf({ origin, version: own });',
          wrong: '  origin = basename(origin); const name = nameOf({ origin, version: own });',
        },
      ],
    },
  },
  /** A tile or a correction goes to whichever machine has the address. */
  'address-is-the-machine': {
    focus: FOCUSES['old-address'],
    check: 'wrong-recipient',
    edits: {
      'sharing/machines/machine-table.ts': [
        { right: 'return this.#isPinned(machine, pin);', wrong: 'return this.includes(machine, pin.host);' },
      ],
    },
  },
  /** After a change of the sender's name, one more recipient ends the delivery to the others. */
  'rename-ends-delivery': {
    focus: FOCUSES['renamed-sender'],
    edits: {
      'sharing/items/share/start-share.ts': [{ right: 'continued?.sent', wrong: 'undefined' }],
    },
  },
  /** A repeated command does not resume after a full disk. */
  'first-delivery-stays-stopped': {
    focus: FOCUSES['full-disk'],
    edits: {
      'sharing/send/destination.ts': [{ right: ' && !(await entry.versions.isUnfinished(content.sha1))', wrong: '' }],
    },
  },
} satisfies Record<string, PlantedFault>;

export type FaultName = keyof typeof FAULTS;

/** Makes this thread load the peer with a fault. The files stay as they are. */
export function plant(name: FaultName): void {
  const sources = faultyModules(name);
  registerHooks({
    load: (url, context, next) => ({ ...next(url, context), ...(sources.has(url) && { source: sources.get(url) }) }),
  });
}

/** Returns the changed sources by their URLs. @throws if the code has changed, so that the fault no longer fits */
export function faultyModules(name: FaultName): Map<string, string> {
  const fault: PlantedFault = FAULTS[name];
  const sources = new Map<string, string>();
  for (const [file, edits] of Object.entries(fault.edits)) {
    const url = new URL(`../../src/${file}`, import.meta.url);
    let source = readFileSync(url, 'utf8');
    for (const { right, wrong } of edits) {
      const parts = source.split(right);
      if (parts.length !== 2) throw new Error(`${file} must have "${right}" once; adapt the planted fault ${name}`);
      source = parts.join(wrong);
    }
    sources.set(url.href, source);
  }
  return sources;
}
