import { writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { readCosts } from './costs.ts';

const RUN_GROUP = import.meta.resolve('../harness/run-group.ts');

/** Knows which test files each process runs. Node's runner knows a process only by its entry: the file that it starts. */
export class TestProcesses {
  /** Each process notes here which files have ended. Unlike the events of its tests, these notes survive a crash. */
  readonly costsFile: string;
  readonly #root: string;
  readonly #filesByEntry = new Map<string, readonly string[]>();

  /** @param groups the files of each process, relative to `root` @param folder for temporary files */
  constructor(groups: readonly (readonly string[])[], root: string, folder: string) {
    this.#root = root;
    this.costsFile = join(folder, 'costs.jsonl');
    writeFileSync(this.costsFile, '');
    for (const files of groups) {
      this.#filesByEntry.set(files.length === 1 ? resolve(root, files[0]) : writeEntry(files, folder), files);
    }
  }

  get entries(): string[] {
    return [...this.#filesByEntry.keys()];
  }

  /** Node reports each process like a test that is named after its entry. */
  isEntry(name: string): boolean {
    return this.#filesByEntry.has(name);
  }

  filesOf(entry: string): readonly string[] {
    return this.#filesByEntry.get(entry) ?? [relative(this.#root, entry)];
  }

  /** Returns the file that a process is running, or has died in. After its last file, any of them may be the cause. */
  suspectsOf(entry: string): readonly string[] {
    const unfinished = this.unfinishedOf(entry);
    return unfinished.length > 0 ? unfinished.slice(0, 1) : this.filesOf(entry);
  }

  unfinishedOf(entry: string): string[] {
    const ended = readCosts(this.costsFile, this.#root);
    return this.filesOf(entry).filter((file) => !ended.has(file));
  }
}

function writeEntry(files: readonly string[], folder: string): string {
  const entry = join(folder, `from-${files[0].replaceAll('/', '-')}.mjs`);
  const lines = [`import { runGroup } from ${JSON.stringify(RUN_GROUP)};`, `await runGroup(${JSON.stringify(files)});`];
  writeFileSync(entry, lines.join('\n'));
  return entry;
}
