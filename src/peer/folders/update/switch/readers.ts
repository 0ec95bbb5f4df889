import { readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** A program that stays longer in a folder, such as a shell, sees its files change one by one. */
export const READERS_MS = 2_000;
const LOOK_MS = 50;

/** Waits until no program works in a folder that has just lost its name, so that those that began there read one version to its end. */
export async function waitForReaders(folder: string): Promise<void> {
  const real = realpathSync(folder);
  const untilMs = performance.now() + READERS_MS;
  while (hasReader(real) && performance.now() < untilMs) await sleep(LOOK_MS);
}

/** Only Linux exchanges folders, and it lists the current and the open folders of the user's programs. */
export function hasReader(folder: string): boolean {
  const inside = `${folder}/`;
  const leadsInside = (link: string) =>
    unlessGone(() => `${readlinkSync(link)}/`.startsWith(inside) && statSync(link).isDirectory());
  const processes = unlessGone(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? [];
  return processes.some(
    (id) =>
      leadsInside(`/proc/${id}/cwd`) ||
      unlessGone(() => readdirSync(`/proc/${id}/fd`))?.some((fd) => leadsInside(`/proc/${id}/fd/${fd}`)),
  );
}

/** Processes end at any time, and those of other users show nothing. */
function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
