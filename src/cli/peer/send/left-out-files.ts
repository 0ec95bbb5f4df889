import type { LeftOut } from '../../../sharing/base/peer-control.ts';
import { firstPaths, groupLeftOut, isMissing } from '../../../sharing/items/share/left-out.ts';
import { CommandError } from '../../command-error.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { shownPath } from '../../terminal/output.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';

/** With more paths than this, the advice leaves the pattern to the user. */
const MAX_PATTERNS = 5;
/** Characters that mean something in a pattern, or cannot be typed. */
const NOT_LITERAL = /[*[\]\\\p{Cc}\ufffd]| $/gu;

/** What one command has left out. It delivers the rest, and then fails if anything is missing. */
export class LeftOutFiles {
  /** By the path of their folder. */
  readonly #byFolder = new Map<string, readonly LeftOut[]>();
  readonly #view: TransferView;

  constructor(view: TransferView) {
    this.#view = view;
  }

  /** Tells the user what a try has left out. A further try repeats only the files that have changed. */
  tell(folder: string, content: { readonly skipped: readonly string[]; readonly leftOut: readonly LeftOut[] }): void {
    const changed = content.leftOut.filter(({ reason }) => reason === 'changed');
    tellLeftOut(folder, this.#byFolder.has(folder) ? { skipped: [], leftOut: changed } : content, this.#view);
    this.#byFolder.set(folder, content.leftOut);
  }

  /** @throws as `requireNoneMissing` */
  requireNoneMissing(): void {
    requireNoneMissing(this.#byFolder);
  }
}

/**
 * @param byFolder what is left out, by the path of its folder
 * @throws {CommandError} CHANGED if another try may be all that is needed, otherwise INCOMPLETE
 */
export function requireNoneMissing(byFolder: ReadonlyMap<string, readonly LeftOut[]>): void {
  const lines: string[] = [];
  for (const [folder, leftOut] of byFolder) {
    for (const group of groupLeftOut(leftOut.filter(isMissing))) {
      lines.push(`missing from ${shownPath(folder)}: ${firstPaths(group.paths, group.count)}; ${group.why}`);
    }
  }
  if (lines.length === 0) return;
  const missing = [...byFolder.values()].flat().filter(isMissing);
  const paths = missing.map(({ path }) => path);
  const code = missing.every(({ reason }) => reason === 'changed') ? 'CHANGED' : 'INCOMPLETE';
  const advice = `To leave them out on purpose, add ${exclusionsOf(paths)} (a leading / means the top of the folder). An update then deletes the receivers' earlier copies.`;
  throw Object.assign(new CommandError(code, [...lines, advice].join('. ')), { lines: [...lines, advice] });
}

function exclusionsOf(paths: readonly string[]): string {
  if (paths.length > MAX_PATTERNS) return '--exclude PATTERN';
  return formatCommand([...new Set(paths)].flatMap((path) => ['--exclude', `/${path.replace(NOT_LITERAL, '?')}`]));
}
