import { type CommandUnknownOpts, InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { isTyped } from '../options/configuration.ts';

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
/** Even a healthy transfer has shorter gaps. */
const SHORTEST_MS = 1_000;

/** Its value is in milliseconds. */
export function timeoutOption() {
  return new Option(
    '--timeout <duration>',
    'Stop waiting and exit with 1 after this long without progress, such as 90s, 5m or 2h (default: no limit)',
  ).argParser(durationMs);
}

/**
 * For a command that does not wait. A variable or a configuration file may set the option for those that do.
 * @throws {CommanderError} if --timeout is on the command line
 */
export function refuseTimeout(command: CommandUnknownOpts, advice: string): void {
  if (isTyped('--timeout')) command.error(`error: --timeout limits a wait, and this command does not wait; ${advice}`);
}

/** A number without a unit means seconds. */
export function durationMs(value: string): number {
  const [, amount, unit = 's'] = /^(\d{1,9}(?:\.\d+)?)([smhd])?$/.exec(value) ?? [];
  const ms = Math.round(Number(amount) * UNIT_MS[unit]);
  if (ms >= SHORTEST_MS) return ms;
  throw new InvalidArgumentError('Give one number and its unit, such as 90s, 5m or 2h. The minimum is one second.');
}
