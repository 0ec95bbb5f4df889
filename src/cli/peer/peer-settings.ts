import { resolve } from 'node:path';
import type { CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { fingerprintOf } from '../../sharing/base/data-folder/saved-settings.ts';
import { takesPath } from '../options/home-paths.ts';
import { peerRunningCommand } from './peer-options.ts';

/** The options that describe a peer: the values of each flag. A key appears as its fingerprint. */
export type PeerSettings = Readonly<Record<string, readonly string[]>>;

export const KEY_FLAG = '--key-file';
const NOT_SETTINGS = ['--json', '--data', '--config', '--background', '--fresh', '--without-key', KEY_FLAG];

/** Returns the settings of a parsed command. @param which `given` leaves out the defaults */
export function peerSettings(command: CommandUnknownOpts, key: MemberKey | null, which: 'all' | 'given'): PeerSettings {
  const settings: Record<string, string[]> = {};
  // Other commands also have options that are about their own work.
  for (const option of (command.name() === 'peer' ? command : peerRunningCommand('peer')).options) {
    const [flag, name] = [option.long!, option.attributeName()];
    const value = command.getOptionValue(name);
    if (value === undefined || NOT_SETTINGS.includes(flag)) continue;
    if (which === 'given' && command.getOptionValueSource(name) === 'default') continue;
    settings[flag] = [value].flat().map((each) => textOf(each, option));
  }
  if (key !== null) settings[KEY_FLAG] = [fingerprintOf(key)];
  else if (command.getOptionValue('withoutKey')) settings[KEY_FLAG] = [];
  return settings;
}

/** Returns settings in the form of `PeerNote.settings`. */
export function notedSettings(settings: PeerSettings): Record<string, string> {
  return Object.fromEntries(Object.entries(settings).map(([flag, values]) => [flag, values.join(' ')]));
}

/** Returns the arguments that start a peer with these settings, except for its key. */
export function settingArguments(settings: PeerSettings): string[] {
  return Object.entries(settings).flatMap(([flag, values]) => {
    if (flag === KEY_FLAG) return [];
    return flag.startsWith('--no-') ? [flag] : values.map((value) => `${flag}=${value}`);
  });
}

function textOf(value: unknown, option: Option): string {
  if (option.long === '--seed-time') return `${value}s`;
  if (typeof value === 'object') return formatEndpoint(value as PeerEndpoint);
  return takesPath(option) ? resolve(String(value)) : String(value);
}
