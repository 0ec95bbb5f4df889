import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { itOrThem } from '../view/in-the-way-lines.ts';

/** Returns the error for a content that a problem keeps paused. */
export function stillPaused(content: ContentStatus): CommandError {
  const { sha1, name, reason, reasonCode, isShared } = content;
  const problem = `${name ?? sha1} is paused: ${reason}`;
  // Overwriting would undo the user's own changes.
  if (isShared && reasonCode === 'FILE_EXISTS') return new CommandError('PAUSED', problem);
  if (reasonCode === 'UNMOUNTED') return new CommandError('PAUSED', `${problem}, and it resumes by itself`);
  if (reasonCode === 'PRIVATE_FILES') return new CommandError('PAUSED', problem);
  if (isShared && reasonCode === 'CHANGED')
    return new CommandError('PAUSED', `${problem} and resume it, or share or send the new version`);
  if (reasonCode === 'WRONG_DIGEST') return new CommandError('PAUSED', `${problem}; then get it again`);
  // The peer knows whether the server allows a resume.
  if (reasonCode === 'CANNOT_FETCH' && !reason?.endsWith('then resume')) return new CommandError('PAUSED', problem);
  const command = `swarmkeeper resume ${sha1}`;
  const again = reason?.endsWith('then resume') ? ` with \`${command}\`` : `; then run \`${command}\``;
  const advice =
    reasonCode === 'FILE_EXISTS' ? `, or replace ${itOrThem(content)} with \`${command} --overwrite\`` : again;
  return new CommandError('PAUSED', `${problem}${advice}`);
}
