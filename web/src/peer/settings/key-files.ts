// The peer never hands out a key. So the browser creates a new one itself, gives it to the peer, and saves the file.

import { signal } from '@preact/signals';
import type { PeerStatus } from '../../../../src/api/peer/peer-schemas.ts';
import { ApiFailure, send } from '../../api/api-client.ts';
import { uploads } from '../share/uploads.ts';

const KEY_BYTES = 32;
/** As for `--key-file`. */
const LONGEST_FILE_BYTES = 4_096;
const NOT_A_KEY =
  'This is not a key. A key has 64 digits and letters, and is in the file that was saved when it was created.';

export interface CreatedKey {
  readonly fingerprint: string;
  readonly text: string;
  readonly fileName: string;
}

/** The key that this tab has created, until the tab is closed or reloaded. The user may have cancelled its download. */
export const createdKey = signal<CreatedKey | undefined>(undefined);

/**
 * Gives the peer a key, and returns its fingerprint.
 * @param file null removes the key
 * @param replaces the fingerprint that the user saw when asked
 * @throws an error with a message for the user
 */
export async function setKey(file: Blob | null, replaces: string | null): Promise<string | null> {
  // The peer does not know of the files that wait in this tab, and would send them with the next key.
  if (uploads.isBusy) throw new Error('Files are being uploaded. Wait for them or cancel them, and try again.');
  if (file && file.size > LONGEST_FILE_BYTES) throw new Error(NOT_A_KEY);
  // The peer gets the bytes, because it knows the encodings in which editors save them.
  const base64 = file && btoa(String.fromCharCode(...new Uint8Array(await file.arrayBuffer())));
  try {
    const { settings } = await send<PeerStatus>('PUT', '/api/v1/peer/key', { file: base64, replaces });
    return settings!.fingerprint;
  } catch (cause) {
    throw cause instanceof ApiFailure && cause.code === 'NOT_A_KEY' ? new Error(NOT_A_KEY, { cause }) : cause;
  }
}

/** @throws as `setKey` */
export async function createKey(replaces: string | null): Promise<void> {
  const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
  const text = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  const fingerprint = (await setKey(new Blob([text]), replaces))!;
  // Sharing and sending recognise a key by this ending, and leave it out.
  createdKey.value = { fingerprint, text, fileName: `swarmkeeper-${fingerprint}.key` };
  saveKeyFile(createdKey.value);
}

export function saveKeyFile({ text, fileName }: CreatedKey): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([`${text}\n`], { type: 'application/octet-stream' }));
  link.download = fileName;
  link.click();
}
