import { InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { durationMs } from './timeout-option.ts';

/** @param note ends the help text, and says what the limit applies to */
export function seedRatioOption(note: string) {
  const help = `Stop seeding after uploading this many times the size, such as 1.5; 0 means no limit. ${note}`;
  return new Option('--seed-ratio <ratio>', help).argParser(ratio);
}

/** Its value is in seconds. @param note as for `seedRatioOption` */
export function seedTimeOption(note: string) {
  const help = `Stop seeding after this long, such as 90m or 30d; 0 means no limit. ${note}`;
  return new Option('--seed-time <duration>', help).argParser(seconds);
}

function ratio(value: string): number {
  if (/^\d{1,6}(?:\.\d{1,6})?$/.test(value)) return Number(value);
  throw new InvalidArgumentError('Give a number such as 2 or 1.5, or 0 for no limit.');
}

function seconds(value: string): number {
  if (/^0[smhd]?$/.test(value)) return 0;
  // Other clients take a number alone for minutes, and --timeout takes it for seconds.
  if (!/[smhd]$/.test(value)) throw new InvalidArgumentError('Give one number and its unit, such as 90m, 12h or 30d.');
  return Math.round(durationMs(value) / 1_000);
}
