// Ends shares. No function here hides the row of something that is still public. All show errors as a toast.

import type { ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { send } from '../../api/api-client.ts';
import { toast, toastError } from '../../components/toasts.tsx';
import { remove } from '../peer-actions.ts';
import { isUploadPath } from './uploaded-copies.ts';

/** The last step of a share cannot be interrupted, and takes long for many files. */
const CANCEL_MS = 10 * 60_000;

/**
 * Cancels a share in progress. If it has just become public, it is stopped.
 * @param isCorrection true if it has replaced a version that machines need. Stopping it would leave them without any
 */
export async function cancelShare(id: number, isCorrection = false): Promise<void> {
  const ended = await send<ShareView>('POST', `/api/v1/shares/${id}/cancel`, undefined, CANCEL_MS).catch(toastError);
  if (ended?.state !== 'done') return;
  if (ended.to === undefined && !isCorrection) await stopSharing(ended.sha1!, [ended]);
  else toast('Too late to cancel: it is being sent. To stop that, open the item and press “Remove”', 'danger');
}

/** @param rows are removed once it is no longer public */
export async function stopSharing(sha1: string, rows: readonly ShareView[]): Promise<void> {
  try {
    await remove(sha1);
  } catch (error) {
    return toastError(error);
  }
  for (const { id } of rows) await dismissShare(id);
  toast('It is no longer shared. Copies that others have downloaded stay with them');
  // Nobody would find the copy of an upload once it has left the list.
  for (const { path } of rows.filter(({ path }) => isUploadPath(path)))
    toast(`The copy of your upload stays in ${path}`, 'danger');
}

/** Removes the row of a share that has failed, is private, or has ended. */
export async function dismissShare(id: number): Promise<void> {
  await send('DELETE', `/api/v1/shares/${id}`).catch(toastError);
}
