// What a user sees and does in the grid of machines.

import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import type { Page } from './browser.ts';

export function tile(page: Page, name: string, hasText?: string | RegExp): Locator {
  return page.locator('.room-tile', { has: page.getByText(name, { exact: true }), hasText });
}

/** Clicks a machine, and waits for a text in its dialog. */
export async function openTile(page: Page, name: string, text: string): Promise<void> {
  await tile(page, name).click();
  await page.getByRole('dialog', { name }).getByText(text).waitFor();
}

/** Asserts that the user sees it without scrolling, and that nothing covers its lower edge. */
export async function assertOnScreen(page: Page, locator: Locator): Promise<void> {
  await page.evaluate('scrollTo(0, 0)');
  const isSeen = await locator.evaluate((element) => {
    const { left, width, bottom } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(left + width / 2, bottom - 1));
  });
  assert.ok(isSeen, JSON.stringify([await locator.boundingBox(), page.viewportSize()]));
}
