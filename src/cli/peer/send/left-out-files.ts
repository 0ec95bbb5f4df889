import { firstPaths } from '../../../peer/control/left-out.ts';
import type { LeftOut } from '../../../peer/control/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { shownPath } from '../../terminal/output.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';

/** The files that one command has left out because they changed. It delivers the others, and then fails. */
export class LeftOutFiles {
  /** By the path of their folder. */
  readonly #byFolder = new Map<string, string[]>();
  readonly #view: TransferView;

  constructor(view: TransferView) {
    this.#view = view;
  }

  /** Tells the user what a try has left out. A further try repeats only the files that have changed. */
  tell(folder: string, content: { readonly skipped: readonly string[]; readonly leftOut: readonly LeftOut[] }): void {
    const changed = content.leftOut.filter(({ reason }) => reason === 'changed');
    tellLeftOut(folder, this.#byFolder.has(folder) ? { skipped: [], leftOut: changed } : content, this.#view);
    const paths = changed.map(({ path }) => path);
    this.#byFolder.set(folder, paths);
  }

  /** @throws {CommandError} CHANGED */
  requireNone(): void {
    const folders = [...this.#byFolder].filter(([, paths]) => paths.length > 0);
    if (folders.length === 0) return;
    const named = folders.map(([folder, paths]) => `${firstPaths(paths)} in ${shownPath(folder)}`).join('; ');
    const advice = 'run the command again when no program is writing there';
    throw new CommandError('CHANGED', `some files changed or vanished, and were left out: ${named}; ${advice}`);
  }
}
