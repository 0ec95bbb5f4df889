// Reads and formats the numbers of the settings. An empty field and 0 both mean none. Pure, so that it can be tested.

import { HIGHEST_PORT } from '../../../../src/sharing/base/limits.ts';

export const MIB = 1024 * 1024;
export const HOUR_SECONDS = 3_600;
/** The same minimum as in the API. A lower limit would make connections time out. */
const MIN_BYTES = 1024;

/** @param unit the value that the field shows as 1 */
export function limitText(value: number | null, unit = 1): string {
  if (!value) return '';
  const amount = value / unit;
  // A small limit must not look like 0.
  return String(Number(amount < 1 ? amount.toPrecision(3) : amount.toFixed(3)));
}

/** Returns bytes per second, from MiB. Like the following functions, it returns undefined for wrong text. */
export function readRate(text: string): number | undefined {
  return wholeAmount(text, MIB, MIN_BYTES);
}

/** Returns seconds, from hours. */
export function readHours(text: string): number | undefined {
  return wholeAmount(text, HOUR_SECONDS, 1);
}

export function readNumber(text: string): number | undefined {
  const trimmed = text.trim();
  if (trimmed === '') return 0;
  return /^\d{1,9}([.,]\d+)?$/.test(trimmed) ? Number(trimmed.replace(',', '.')) : undefined;
}

export function readPort(text: string): number | undefined {
  const port = Number(text);
  return /^\d*$/.test(text.trim()) && port <= HIGHEST_PORT ? port : undefined;
}

function wholeAmount(text: string, unit: number, least: number): number | undefined {
  const amount = readNumber(text);
  if (!amount) return amount;
  const whole = Math.round(amount * unit);
  return whole >= least ? whole : undefined;
}
