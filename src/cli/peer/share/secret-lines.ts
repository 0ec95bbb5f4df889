import { posix } from 'node:path';
import { firstPaths, secretPattern } from '../../../peer/control/left-out.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { shownPath } from '../../terminal/output.ts';
import type { TransferView } from '../view/transfer-view.ts';

/**
 * Returns a function that warns of the well-known secrets in a path, of each one once.
 * @param exclude the patterns in force. The advice repeats them, because `--exclude` replaces those of a configuration file
 */
export function secretsWarning(
  path: string,
  exclude: readonly string[],
  view: Pick<TransferView, 'say' | 'warn'>,
): (secrets: readonly string[]) => void {
  const told = new Set<string>();
  return (secrets) => {
    if (secrets.every((each) => told.has(each))) return;
    const paths = [...secrets.filter((each) => !told.has(each)), ...secrets.filter((each) => told.has(each))];
    for (const each of secrets) told.add(each);
    const patterns = new Set([...exclude, ...secrets.map((each) => secretPattern(posix.basename(each)) ?? each)]);
    const options = formatCommand([...patterns].flatMap((pattern) => ['--exclude', pattern]));
    view.say([], { event: 'secrets', path, paths: secrets });
    view.warn(
      `sharing what may be secret in ${shownPath(path)}: ${firstPaths(paths)}; to leave it out, share again with ${options}`,
    );
  };
}
