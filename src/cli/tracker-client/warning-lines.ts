import { plainText } from '../../api/warnings/phrase.ts';
import type { ClusterWarning } from '../../api/warnings/warning-types.ts';
import { warningText } from './cluster-lines.ts';

/** Returns the lines of a warning about this machine's instance. If there is only one thing to do, its command gets a line of its own. */
export function warningLines(warning: ClusterWarning): string[] {
  const { kind, cause, advice } = warning;
  const at = advice.findLastIndex((part) => typeof part === 'object' && 'command' in part);
  const command = advice[at];
  if (kind !== 'replaced' || typeof command !== 'object' || !('command' in command)) {
    return [`warning: ${warningText(warning)}`];
  }
  const before = plainText(advice.slice(0, at)).replace(/:? *$/, ':');
  const after = plainText(advice.slice(at + 1)).trim();
  return [`warning: ${plainText(cause)}: ${before}`, '', `  ${command.command}`, '', ...(after === '' ? [] : [after])];
}
