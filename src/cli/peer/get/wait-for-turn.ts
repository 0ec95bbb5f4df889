import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lockDownload } from '../../../sharing/base/data-folder/peer-folder.ts';
import { timedOut } from '../../../sharing/base/peer-error.ts';
import { withoutSecrets } from '../../../sharing/items/get/torrent-path.ts';
import type { TransferView } from '../view/transfer-view.ts';
import type { GetOptions } from './get-options.ts';

/** The pause between two tries is random, so that a room of machines does not try together. */
const LONGEST_PAUSE_MS = 2_000;

/**
 * Waits while another machine with the same home folder downloads the same thing to the same disk.
 * @returns a function that ends this machine's turn
 * @throws TIMED_OUT; the reason of the signal; {StorageError}
 */
export async function waitForTurn(
  text: string,
  { data, output, timeout = Number.POSITIVE_INFINITY }: Pick<GetOptions, 'data' | 'output' | 'timeout'>,
  view: TransferView,
  signal: AbortSignal,
): Promise<() => void> {
  const endMs = performance.now() + timeout;
  for (let isFirstTry = true; ; isFirstTry = false) {
    const lock = lockDownload(data, resolve(output), text);
    if (!lock || lock.isHeld) return () => lock?.release();
    const reason = `${lock.holder} is downloading it to the same folder`;
    if (isFirstTry) view.warn(`${withoutSecrets(text)} waits: ${reason}`);
    if (performance.now() >= endMs) throw timedOut(withoutSecrets(text), timeout, reason);
    await sleep(Math.random() * LONGEST_PAUSE_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
  }
}
