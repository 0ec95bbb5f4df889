// An upgrade replaces the commands, but not the peer that runs. Commands and the library talk only to their own release.

import { readFileSync } from 'node:fs';
import { programVersion } from '../../../runtime/program-version.ts';
import { shellCommand } from '../../../runtime/text/shell-command.ts';
import { PeerError } from '../../../sharing/base/peer-error.ts';
import type { PeerNote } from './peer-note.ts';
import { launchdFile, SYSTEMD_UNIT, windowsTaskName } from './service-names.ts';

/** @param data as `--data` */
export function otherReleaseError({ pid, release }: PeerNote, data: string | undefined): PeerError {
  const theirs = release === undefined ? 'another release' : `release ${release}`;
  const problem = `it runs ${theirs} (process ${pid}), but this program is ${programVersion()}`;
  return new PeerError('OTHER_RELEASE', `restart your peer: ${problem}. ${restartAdvice(data, controlGroupsOf(pid))}`);
}

/** @param controlGroups the text of `/proc/PID/cgroup`, which names the unit of a service on Linux */
export function restartAdvice(data: string | undefined, controlGroups: string, platform = process.platform): string {
  const unit = controlGroups.split('\n').find((group) => group.endsWith(`/${SYSTEMD_UNIT}`));
  if (unit?.includes('/user@')) return `Run \`systemctl --user restart ${SYSTEMD_UNIT}\``;
  if (unit) return `Run \`sudo systemctl restart ${SYSTEMD_UNIT}\``;

  const which = data === undefined ? [] : ['--data', data];
  const call = (...words: string[]) => `\`${shellCommand(words, platform === 'win32')}\``;
  const stop = call('swarmkeeper', 'stop', ...which);
  const start = call('swarmkeeper', 'peer', '--background', ...which);
  const advice = `Run ${stop}, then start it as before, for example with ${start}`;
  if (platform === 'darwin') return `${advice}, or its service with ${call('launchctl', 'load', launchdFile())}`;
  if (platform === 'win32')
    return `${advice}, or its service with ${call('schtasks', '/Run', '/TN', windowsTaskName())}`;
  return advice;
}

function controlGroupsOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, 'utf8');
  } catch {
    // Only Linux has the file.
    return '';
  }
}
