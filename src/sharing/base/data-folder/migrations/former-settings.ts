// Up to release 0.8.0, the pages saved the name and the labels in `names.json`, and `peer --background` kept the other
// settings among its options. Both count until the first settings file is written.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeFile } from '../../../../runtime/files/remove-file.ts';
import { OPTIONS_FILE } from '../option-files.ts';

export const NAMES_FILE = 'names.json';
const KIB = 1_024;

/** A file with settings, which nobody has checked yet. */
export interface StoredSettings {
  readonly path: string;
  /** @throws if the file is damaged */
  readonly read: () => object;
}

/** The content of either file. The options are the values of each flag. */
interface FormerFile {
  readonly name?: string;
  readonly labels: unknown;
  readonly settings: Readonly<Record<string, readonly string[]>>;
}

export function formerNames(folder: string): StoredSettings | undefined {
  return stored(join(folder, NAMES_FILE), ({ name, labels }) => ({ name: name || null, labels }));
}

export function formerOptions(folder: string): StoredSettings | undefined {
  return stored(join(folder, OPTIONS_FILE), ({ settings }) => ({
    labels: settings['--label'] ?? [],
    port: Number(settings['--port'] ?? 0),
    downloads: settings['--downloads'] ?? [],
    uploadRate: Number(settings['--upload-rate'] ?? 0) * KIB,
    downloadRate: Number(settings['--download-rate'] ?? 0) * KIB,
  }));
}

/** The file of options stays, because it has others too. @throws the system's error */
export function removeFormerNames(folder: string): void {
  removeFile(join(folder, NAMES_FILE));
}

function stored(path: string, convert: (content: FormerFile) => object): StoredSettings | undefined {
  if (!existsSync(path)) return undefined;
  const read = () => {
    const content = JSON.parse(readFileSync(path, 'utf8'));
    if (content.version !== 1) throw new Error('its format is unknown');
    return convert(content);
  };
  return { path, read };
}
