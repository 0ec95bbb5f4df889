// Up to release 0.6.0, a machine kept the key of the first folder through updates from other folders. While it runs
// such a release, only a version with that key can update it. After its upgrade, it moves to the source's own key.

import type { Version } from '../../base/versions/version.ts';
import type { DeliveredName } from '../../content/signing/delivered-paths.ts';
import type { PathKeys } from '../../content/signing/path-keys.ts';
import type { Likeness } from '../../discovery/machine-ids.ts';
import { mayExist } from '../../paths/may-exist.ts';

/** The key of another folder, under which some machines have the item that a delivery continues. */
export interface HeldKey {
  readonly origin: string;
  /** For these two, see `Lineage`. */
  readonly source: string;
  readonly heldBy: readonly string[];
  /** The content, signed with that key. Missing if a machine could pass it on to the followers of a watched path. */
  readonly version?: Version | undefined;
}

interface Delivery {
  readonly source: string;
  readonly version: Version;
  readonly isExact: boolean;
}

/** An older machine would delete the files of another folder, so only an update may follow an update there. */
export async function heldKeysOf(keys: PathKeys, name: DeliveredName, delivery: Delivery): Promise<HeldKey[]> {
  const held: HeldKey[] = [];
  for (const { origin, source, isExact, heldBy } of await keys.lineages.of(name)) {
    const isContinued = source === delivery.source || (isExact && delivery.isExact);
    if (origin === delivery.source || heldBy.length === 0 || !isContinued) continue;
    const isWatched =
      name.audience === 'public' && (await keys.lineages.wasWatched(origin)) && (await mayExist(origin));
    const signer = keys.keyOf(origin, name.audience);
    const version = isWatched ? undefined : await keys.versionToDeliver(signer, delivery.version);
    held.push({ origin, source, heldBy, version });
  }
  return held;
}

export function keyHeldBy(
  { machine, name }: Pick<Likeness, 'machine' | 'name'>,
  all: readonly HeldKey[] = [],
): HeldKey | undefined {
  return all.find(({ heldBy }) => heldBy.includes(machine)) ?? all.find(({ heldBy }) => heldBy.includes(name));
}
