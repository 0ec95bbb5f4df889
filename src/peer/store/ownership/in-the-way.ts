import { FileError } from '../../disk/file-layer.ts';

/** The message names this many files. `paths` has all of them. */
const MAX_NAMED = 3;

export const WAS_EDITED = 'has changed since it was downloaded';

/** All of the user's files that `--overwrite` would replace. */
export class InTheWayError extends FileError {
  /** Relative to the download folder. */
  readonly paths: readonly string[];

  /** @param errors FILE_EXISTS, one for each file */
  constructor(errors: readonly FileError[]) {
    super('FILE_EXISTS', errors[0].path, errors.length === 1 ? errors[0].message : summaryOf(errors));
    this.paths = errors.map(({ path }) => path);
  }
}

function summaryOf(errors: readonly FileError[]): string {
  const names = errors.slice(0, MAX_NAMED).map(({ path }) => path);
  if (errors.length > MAX_NAMED) names.push(`${errors.length - MAX_NAMED} more`);
  const areEdits = errors.every(({ message }) => message.includes(WAS_EDITED));
  const why = areEdits ? 'have changed since they were downloaded' : 'already exist and differ from this download';
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)} ${why}; move them away`;
}
