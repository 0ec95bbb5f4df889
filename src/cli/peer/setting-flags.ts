// The options of `peer` that stand for a saved setting.

import type { SettingName, Settings } from '../../sharing/base/settings.ts';
import { BYTES_OF_RATE } from './peer-options.ts';
import type { PeerSettings } from './peer-settings.ts';

export const SETTING_FLAGS: ReadonlyMap<string, SettingName> = new Map([
  ['--label', 'labels'],
  ['--port', 'port'],
  ['--downloads', 'downloads'],
  ['--upload-rate', 'uploadRate'],
  ['--download-rate', 'downloadRate'],
  ['--seed-ratio', 'seedRatio'],
  ['--seed-time', 'seedSeconds'],
]);

/** Returns the settings among some options. */
export function settingsIn(options: PeerSettings): Partial<Settings> {
  const settings: Record<string, unknown> = {};
  for (const [flag, values] of Object.entries(options)) {
    const name = SETTING_FLAGS.get(flag);
    if (name === undefined) continue;
    const isList = name === 'labels' || name === 'downloads';
    settings[name] = isList ? values : Number.parseFloat(values[0]) * unitOf(name);
  }
  return settings;
}

/** Returns the options that stand for some settings. */
export function optionsFor(settings: Partial<Settings>): PeerSettings {
  const options: Record<string, readonly string[]> = {};
  for (const [flag, name] of SETTING_FLAGS) {
    const value = settings[name];
    if (typeof value === 'number') options[flag] = [`${value / unitOf(name)}${name === 'seedSeconds' ? 's' : ''}`];
    else if (Array.isArray(value)) options[flag] = value;
  }
  return options;
}

function unitOf(name: SettingName): number {
  return name === 'uploadRate' || name === 'downloadRate' ? BYTES_OF_RATE : 1;
}
