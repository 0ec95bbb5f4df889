// The options that the user gave to `swarmkeeper peer --background`, apart from the saved settings. Each later start in
// the background gets them again. No other start does, because some of them open the peer to other machines.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { z } from 'zod';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { OPTIONS_FILE } from '../../../sharing/base/data-folder/option-files.ts';
import { optionsFolder, settingsFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { CommandError } from '../../command-error.ts';
import { CONFIG_VARIABLE, settingsOf, variableFor } from '../../options/configuration.ts';
import { START_ENVIRONMENT } from '../../start-environment.ts';
import { KEY_FLAG, type PeerSettings, peerSettings } from '../peer-settings.ts';
import type { KeyOptions } from '../sending-key.ts';
import { SETTING_FLAGS } from '../setting-flags.ts';
import { configurationPath } from './peer-data.ts';

const KeptOptionsSchema = z.object({
  version: z.literal(1),
  settings: z.record(z.string(), z.array(z.string()).readonly()),
  config: z.object({ file: z.string() }).optional(),
  /** The key came from SWARMKEEPER_KEY. Such a key is never saved, because it may be that of a tracker. */
  hadKeyVariable: z.boolean(),
});
export type KeptOptions = z.infer<typeof KeptOptionsSchema>;

export const NOTHING_KEPT: KeptOptions = { version: 1, settings: {}, hadKeyVariable: false };
/** A peer may have only one of these. */
const ALTERNATIVES = ['--tracker', '--cluster'];

/** @throws {CommandError} BAD_OPTIONS, because the peer might share with more machines without them */
export async function readKeptOptions(data: string | undefined): Promise<KeptOptions> {
  // Of machines that share a home folder, each begins with the options of the first.
  const file = existsSync(fileOf(data)) ? fileOf(data) : join(settingsFolder(data), OPTIONS_FILE);
  try {
    const kept = KeptOptionsSchema.parse(JSON.parse(await readFile(file, 'utf8')));
    // An older file has settings too, which the settings file takes over.
    const options = Object.entries(kept.settings).filter(([flag]) => !SETTING_FLAGS.has(flag));
    return { ...kept, settings: Object.fromEntries(options) };
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? '')) return NOTHING_KEPT;
    const advice = 'start it with `swarmkeeper peer --background --fresh` and the options that it needs';
    throw new CommandError('BAD_OPTIONS', `cannot read the peer's options in ${file}; ${advice}`, { cause });
  }
}

/** Returns the kept settings that neither the present command nor the environment replaces. */
export function stillKept({ settings }: KeptOptions, given: PeerSettings): PeerSettings {
  const isSet = (flag: string) =>
    flag in given || Boolean(START_ENVIRONMENT[variableFor(flag.replace(/^--(no-)?/, ''))]);
  const isReplaced = (flag: string) => (ALTERNATIVES.includes(flag) ? ALTERNATIVES : [flag]).some(isSet);
  return Object.fromEntries(Object.entries(settings).filter(([flag]) => !isReplaced(flag)));
}

/**
 * Adds the options of `peer --background` to the earlier ones. Call it once the peer runs, so that a mistake is not kept.
 * @throws the system's error
 */
export async function keepOptions(
  command: CommandUnknownOpts,
  options: KeyOptions & { readonly fresh?: boolean | undefined },
  earlier: KeptOptions,
): Promise<void> {
  const given = peerSettings(command, null, 'given');
  const file = configurationPath(options);
  // The file is read again at each start, so that the user's changes to it count.
  const configured = await settingsOf(command, process.argv.slice(3), { [CONFIG_VARIABLE]: file });
  const leftOut = [KEY_FLAG, ...SETTING_FLAGS.keys(), ...configured.map(({ option }) => option.long)];
  const typed = Object.entries(given).filter(([flag]) => !leftOut.includes(flag));
  const hadKeyVariable = Boolean(process.env[KEY_VARIABLE]) && options.keyFile === undefined && !options.withoutKey;
  const kept: KeptOptions = {
    version: 1,
    settings: { ...stillKept(earlier, given), ...Object.fromEntries(typed) },
    config: file === undefined ? earlier.config : { file: resolve(file) },
    hadKeyVariable,
  };
  makeFolder(optionsFolder(options.data), PRIVATE_FOLDER);
  await replaceFile(fileOf(options.data), JSON.stringify(kept), { hasOtherWriters: true });
}

function fileOf(data: string | undefined): string {
  return join(optionsFolder(data), OPTIONS_FILE);
}
