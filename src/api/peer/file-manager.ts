// Shows a file or folder in the desktop's file manager. Strangers choose the names and bytes of downloads, so nothing may
// ever run them: there is no shell, macOS and Windows only select the item, and other systems get only a folder.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { dirname, win32 } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { codeOf } from '../../runtime/coded-error.ts';
import { ApiError } from '../api-errors.ts';

/** Some openers run until their window closes. One that has not failed after this time has worked. */
const START_MS = 2_000;
/** For `systemd-run`. The window stays when `xdg-open` has ended. */
const AS_OWN_UNIT = ['--user', '--quiet', '--wait', '--collect', '--property=KillMode=process'];

/** @param item absolute. If it is not there, its folder is shown @throws {ApiError} NO_FOLDER, NO_DESKTOP */
export async function showInFileManager(item: string): Promise<void> {
  const path = (await kindOf(item)) ? item : dirname(item);
  const kind = await kindOf(path);
  if (!kind) throw new ApiError(409, 'NO_FOLDER', `the folder ${path} does not exist`);
  const folder = kind === 'folder' ? path : dirname(path);
  const failure = await launch(path, folder);
  if (failure) throw new ApiError(409, 'NO_DESKTOP', `${failure}; open ${folder} yourself`);
}

/** @returns why it has failed, if it has */
async function launch(path: string, folder: string): Promise<string | undefined> {
  const { SystemRoot = 'C:\\Windows' } = process.env;
  // Without -R, a folder whose name ends in .app would run.
  if (process.platform === 'darwin') return await run('/usr/bin/open', ['-R', path]);
  // No name contains a quote there. Explorer exits with 1 when it has worked.
  if (process.platform === 'win32') return await run(win32.join(SystemRoot, 'explorer.exe'), [`/select,"${path}"`], 1);
  // With the slash, it fails if a file has taken the folder's place.
  return await launchOnDesktop(pathToFileURL(`${folder}/`).href);
}

/**
 * A service starts before the desktop, and when it stops, systemd ends all its children: also an editor with unsaved
 * work. So the user's systemd opens the window for it.
 */
async function launchOnDesktop(url: string): Promise<string | undefined> {
  const { DISPLAY, WAYLAND_DISPLAY, SYSTEMD_EXEC_PID } = process.env;
  const hasDesktop = Boolean(DISPLAY || WAYLAND_DISPLAY);
  const isService = SYSTEMD_EXEC_PID === String(process.pid);
  if ((isService || !hasDesktop) && (await systemdHasDesktop())) {
    // systemd would replace variables.
    return await run('systemd-run', [...AS_OWN_UNIT, 'xdg-open', url.replaceAll('$', '%24')]);
  }
  return hasDesktop ? await run('xdg-open', [url]) : 'this peer was started without a desktop';
}

async function systemdHasDesktop(): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)('systemctl', ['--user', 'show-environment'], { timeout: START_MS });
    return /^(WAYLAND_)?DISPLAY=./m.test(stdout);
  } catch {
    // This user has no systemd.
    return false;
  }
}

async function run(program: string, args: readonly string[], alsoSuccess = 0): Promise<string | undefined> {
  // Programs that the user starts from that window must not inherit the peer's key.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SWARMKEEPER_')));
  const child = spawn(program, args, { env, stdio: 'ignore', detached: true, windowsVerbatimArguments: true });
  child.unref();
  try {
    const [code] = await Promise.race([once(child, 'exit'), sleep(START_MS, [0], { ref: false })]);
    return code === 0 || code === alsoSuccess ? undefined : `${program} could not start a file manager`;
  } catch (error) {
    return codeOf(error) === 'ENOENT' ? `${program} is not installed` : (error as Error).message;
  }
}

async function kindOf(path: string): Promise<'folder' | 'file' | undefined> {
  try {
    return (await stat(path)).isDirectory() ? 'folder' : 'file';
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR') return undefined;
    throw new ApiError(409, 'NO_FOLDER', (error as Error).message);
  }
}
