// The one file with the settings of the user's lasting peer, however that peer starts. Each change reads the file
// first, so it keeps the other settings, and never replaces a file that is damaged.

import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { makePrivate, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { HIGHEST_PORT } from '../limits.ts';
import { PeerError } from '../peer-error.ts';
import { DEFAULT_SETTINGS, type SettingName, type Settings } from '../settings.ts';
import { formerNames, formerOptions, removeFormerNames, type StoredSettings } from './migrations/former-settings.ts';
import { SETTINGS_FILE } from './option-files.ts';
import { optionsFolder, settingsFolder } from './peer-folder.ts';

const VERSION = 1;

/** Returns the settings file of this machine. @param data as `--data` */
export function settingsFileOf(data: string | undefined): SettingsFile {
  return new SettingsFile(optionsFolder(data), settingsFolder(data));
}

export class SettingsFile {
  readonly #folder: string;
  readonly #firstFolder: string;

  /** @param firstFolder of machines that share a home folder, each begins with the first one's settings, but not its name */
  constructor(folder: string, firstFolder = folder) {
    this.#folder = folder;
    this.#firstFolder = firstFolder;
  }

  /** @throws {PeerError} BAD_SETTINGS */
  read(): Settings {
    const own = savedIn(this.#folder);
    if (own) return own;
    const { name, labels } = checked(formerNames(this.#folder));
    const options = formerOptions(this.#folder);
    const rest = options ? checked(options) : this.#ofFirstMachine();
    return { ...rest, name, labels: rest.labels.length > 0 ? rest.labels : labels };
  }

  /** For commands that need no other setting. @throws {PeerError} BAD_SETTINGS */
  readName(): string | null {
    return (savedIn(this.#folder) ?? checked(formerNames(this.#folder))).name;
  }

  /** Omitted settings stay as they are. @throws {PeerError} BAD_SETTINGS; the system's error */
  change(change: Partial<Settings>): void {
    this.#write({ ...this.read(), ...change });
  }

  /** Omitted settings return to their defaults, except for the name. @throws as `change` */
  replace(settings: Partial<Settings>): void {
    this.#write({ ...DEFAULT_SETTINGS, name: this.readName(), ...settings });
  }

  #ofFirstMachine(): Settings {
    return savedIn(this.#firstFolder) ?? checked(formerOptions(this.#firstFolder));
  }

  #write(settings: Settings): void {
    const path = join(this.#folder, SETTINGS_FILE);
    const text = `${JSON.stringify({ version: VERSION, ...settings }, null, 2)}\n`;
    // Most starts change nothing, and must work on a full disk.
    if (existsSync(path) && readFileSync(path, 'utf8') === text) {
      makePrivate(path);
      return;
    }
    makeFolder(this.#folder, PRIVATE_FOLDER);
    replaceFileSync(path, text, { hasOtherWriters: true });
    removeFormerNames(this.#folder);
  }
}

function savedIn(folder: string): Settings | undefined {
  const path = join(folder, SETTINGS_FILE);
  if (!existsSync(path)) return undefined;
  const read = () => {
    // The decoder drops a byte-order mark. `readUserText` would add 17 modules to the start of the peer.
    const { version, ...settings } = JSON.parse(new TextDecoder().decode(readFileSync(path)));
    if (version !== VERSION) throw new Error('its format is unknown');
    return settings;
  };
  return checked({ path, read });
}

const isLimit = (value: unknown) => typeof value === 'number' && value >= 0 && Number.isFinite(value);
const isText = (value: unknown) => typeof value === 'string' && value !== '';

/** Every command reads the name, and loading a schema library would slow its start. */
const CHECKS: Readonly<Record<SettingName, (value: unknown) => boolean>> = {
  name: (value) => value === null || isText(value),
  labels: (value) => Array.isArray(value) && value.every(isText),
  port: (value) => Number.isInteger(value) && isLimit(value) && Number(value) <= HIGHEST_PORT,
  downloads: (value) => Array.isArray(value) && value.every((path) => isText(path) && isAbsolute(path)),
  uploadRate: isLimit,
  downloadRate: isLimit,
  seedRatio: isLimit,
  seedSeconds: isLimit,
};

/** Fills in the defaults. @throws {PeerError} BAD_SETTINGS */
function checked(stored: StoredSettings | undefined): Settings {
  if (stored === undefined) return DEFAULT_SETTINGS;
  try {
    const settings = stored.read();
    for (const [name, value] of Object.entries(settings)) {
      if (!Object.hasOwn(CHECKS, name)) throw new Error(`"${name}" is not a setting`);
      if (!CHECKS[name as SettingName](value)) throw new Error(`the value of "${name}" is wrong`);
    }
    return { ...DEFAULT_SETTINGS, ...settings };
  } catch (cause) {
    const problem =
      cause instanceof SyntaxError || cause instanceof TypeError ? 'it is damaged' : (cause as Error).message;
    const advice = 'repair that file, or delete it and choose the settings again';
    throw new PeerError('BAD_SETTINGS', `cannot read the peer's settings in ${stored.path}: ${problem}; ${advice}`, {
      cause,
    });
  }
}
