// What a user does on the pages to send, share and correct.

import type { Locator } from 'playwright-core';
import type { Page } from './browser.ts';

const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true });

/** In the open dialog: goes to a path and chooses it. @param path from the shown folder, such as `exam/answers.txt` */
export async function choosePath(page: Page, path: string): Promise<void> {
  const dialog = page.getByRole('dialog');
  const names = path.split('/');
  for (const name of names.slice(0, -1)) await button(dialog, name).click();
  await button(dialog, `Send ${names.at(-1)}`).click();
}

/** Confirms the preview, and waits until the share or the delivery has begun. */
export async function confirmPreview(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('button', { name: /^(Send now|Send again|Share now|Create the link)$/ }).click();
  await dialog.waitFor({ state: 'detached' });
}

/** Like `choosePath`, and sends it. @param again the answer for a path that was sent before */
export async function sendPath(page: Page, path: string, again?: 'A correction' | 'A new class'): Promise<void> {
  await choosePath(page, path);
  if (again) await page.getByRole('radio', { name: again }).check();
  await confirmPreview(page);
}

/** On a page with one button "Send a correction". The browser stays on that page. */
export async function sendCorrection(page: Page): Promise<void> {
  await button(page, 'Send a correction').click();
  await confirmPreview(page);
}

/** In the open dialog, or on the page "Share". It confirms the preview too. */
export async function uploadFile(page: Page, name: string, data: string | Buffer): Promise<void> {
  await button(page, 'Upload').click();
  const chooser = page.waitForEvent('filechooser');
  await button(page, 'Choose files').click();
  await (await chooser).setFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(data) });
  await confirmPreview(page);
}

/** In the open dialog, or on the page "Share": chooses an absolute path. */
export async function typePath(page: Page, path: string): Promise<void> {
  await button(page, 'Type a path').click();
  await page.getByRole('textbox', { name: 'Path' }).fill(path);
  await page.keyboard.press('Enter');
}

/** On a page with one button "End the delivery". */
export async function endDelivery(page: Page): Promise<void> {
  await button(page, 'End the delivery').click();
  await button(page.getByRole('dialog'), 'End').click();
}
