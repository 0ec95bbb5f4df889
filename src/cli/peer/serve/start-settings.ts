// Which settings a lasting peer starts with. An option replaces the saved value. It is saved too, unless each start
// gives it again: otherwise deleting it from a configuration file or a unit would have no effect.

import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { settingsFileOf } from '../../../sharing/base/data-folder/settings-file.ts';
import { DEFAULT_SETTINGS, type SettingName, type Settings } from '../../../sharing/base/settings.ts';
import type { OpenPeerOptions } from '../../../sharing/items/open-peer.ts';
import type { StartSettings } from '../../../sharing/items/service/peer-service.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped } from '../../options/configuration.ts';
import type { PeerSettings } from '../peer-settings.ts';
import { settingsIn } from '../setting-flags.ts';

export interface PeerStart extends StartSettings {
  /** Call it once the peer runs, so that a mistake is not kept. @throws as `SettingsFile.change` */
  save(): void;
  /** Adds the remedy to the error of a start that a saved setting has caused. */
  explain(error: NodeJS.ErrnoException): Error;
}

/**
 * @param given the options of `peer`, from wherever they come
 * @param data as `--data`
 * @throws {PeerError} BAD_SETTINGS
 */
export function startSettings(given: PeerSettings, data: string | undefined): PeerStart {
  const file = settingsFileOf(data);
  const isFresh = isTyped('--fresh');
  // systemd passes the options of its unit on the command line.
  const isUnit = process.env.NOTIFY_SOCKET !== undefined;
  const chosen = settingsIn(given);
  const typed = settingsIn(Object.fromEntries(Object.entries(given).filter(([flag]) => isTyped(flag) && !isUnit)));
  const saved = isFresh ? { ...DEFAULT_SETTINGS, name: file.readName() } : file.read();
  return {
    file,
    values: { ...saved, ...chosen },
    configured: (Object.keys(chosen) as SettingName[]).filter((name) => !(name in typed)),
    save: () => (isFresh ? file.replace(typed) : file.change(typed)),
    explain(error) {
      const isPort = error.code === 'ADDRESS_IN_USE' || error.code === 'CANNOT_LISTEN';
      if (isPort && saved.port !== 0 && chosen.port === undefined) {
        error.message += `. Port ${saved.port} is your peer's saved setting; \`swarmkeeper peer --port 0\` drops it`;
      }
      const [folder] = saved.downloads;
      if (error.path === undefined || !folder?.startsWith(error.path) || chosen.downloads) return error;
      const advice = 'connect its disk, or save another with `swarmkeeper peer --downloads FOLDER`';
      const message = `cannot use the saved download folder ${folder}: ${fileProblem(error)}; ${advice}`;
      return new CommandError(error.code ?? 'UNWRITABLE', message, { cause: error });
    },
  };
}

/** The client needs its limits before it resumes anything. */
export function clientSettings(settings: Settings): OpenPeerOptions['client'] {
  return {
    port: settings.port,
    uploadRate: settings.uploadRate || undefined,
    downloadRate: settings.downloadRate || undefined,
    seedingLimits: { ratio: settings.seedRatio, seconds: settings.seedSeconds },
  };
}
