// What the service manager of each system calls the peer.

import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';

/** The Debian package has a unit with the same name, so a machine never runs both. */
export const SYSTEMD_UNIT = 'swarmkeeper-peer.service';

export const LAUNCHD_LABEL = 'org.swarmkeeper.peer';

export function launchdFile(): string {
  return join(homedir(), 'Library/LaunchAgents', `${LAUNCHD_LABEL}.plist`);
}

export function windowsTaskName(): string {
  return `Swarmkeeper peer of ${userInfo().username}`;
}
