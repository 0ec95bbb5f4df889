import { launchd } from './launchd.ts';
import type { ServiceManager } from './service-manager.ts';
import { systemd } from './systemd.ts';
import { windowsTask } from './windows-task.ts';

/** Returns the service manager of this system. @param isSystem on Linux, that of the whole system instead of the user's */
export function managerOf(isSystem: boolean): ServiceManager {
  if (process.platform === 'darwin') return launchd();
  return process.platform === 'win32' ? windowsTask() : systemd(isSystem);
}
