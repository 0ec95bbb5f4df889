import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Launch } from '../../../api/launch-schemas.ts';
import { parseLaunch } from '../../../api/parse-launch.ts';
import type { MemberProfile } from '../../../cluster/engine/profile-codec.ts';
import { PROFILES_FILE, readProfiles } from '../../../cluster/engine/profile-file.ts';
import { numberedFolders } from '../instance-folders.ts';

/** How the instance of a data folder was started, when it last belonged to a cluster. */
export interface PastLaunch {
  readonly launch: Launch;
  /** True if the folder is no longer where the instance had it. */
  readonly isMoved: boolean;
  /** The members of its cluster, the instance itself first. */
  readonly profiles: readonly MemberProfile[];
}

/**
 * Returns what the instances in these folders remember, also in the numbered folders of `up`. The one that ran last comes first.
 * Other users' files do not count: in a folder such as /tmp, anyone could otherwise suggest a command.
 * @param trustedUid a user whose files count too
 */
export function pastLaunches(folders: readonly string[], trustedUid?: number): PastLaunch[] {
  const all = folders.flatMap((folder) => [folder, ...numberedFolders(folder)]);
  const found = [...new Set(all)].flatMap((folder) => launchIn(folder, trustedUid) ?? []);
  return found.sort((a, b) => b.writtenAt - a.writtenAt);
}

/** Returns the folder and what it contains. */
export function withChildren(folder: string): string[] {
  try {
    return [folder, ...readdirSync(folder).map((name) => join(folder, name))];
  } catch {
    return [];
  }
}

function launchIn(folder: string, trustedUid?: number): (PastLaunch & { readonly writtenAt: number }) | undefined {
  try {
    const { uid, mtimeMs } = statSync(join(folder, PROFILES_FILE));
    const owners = [process.getuid?.() ?? uid, trustedUid];
    const profiles = owners.includes(uid) ? (readProfiles(folder) ?? []) : [];
    const launch = parseLaunch(profiles.at(0)?.launch);
    return launch === null ? undefined : { launch, isMoved: launch.data !== folder, profiles, writtenAt: mtimeMs };
  } catch {
    // It is no data folder, or that of another user.
    return undefined;
  }
}
