// An upgrade leaves the running peer as it is, so a command may meet an earlier release.

import type { RunningPeer } from '../../../api/peer/client/find-peer.ts';
import { programVersion } from '../../../runtime/program-version.ts';
import { CommandError } from '../../command-error.ts';
import { stopCall } from './peer-data.ts';

/** The options of all commands that an earlier peer may not understand. */
export interface NewerOptions {
  /** The name of the command, if two commands got an option in different releases. */
  readonly verb?: string;
  readonly to?: unknown;
  readonly watch?: unknown;
  readonly update?: unknown;
  readonly atomic?: unknown;
  readonly keepEdits?: unknown;
  readonly sha256?: unknown;
  readonly header?: readonly unknown[] | undefined;
  readonly share?: unknown;
}

interface Need {
  readonly flag: string;
  /** The first release whose peer understands it. */
  readonly since: string;
  readonly isUsed: (options: NewerOptions) => unknown;
}

const NEEDS: readonly Need[] = [
  { flag: '--atomic', since: '0.4.0', isUsed: ({ atomic }) => atomic },
  { flag: '--update for `send`', since: '0.4.0', isUsed: ({ verb, update }) => verb === 'send' && update },
  { flag: '--watch with --to', since: '0.4.0', isUsed: ({ to, watch }) => to && watch },
  { flag: '--update with --to', since: '0.5.0', isUsed: ({ verb, update }) => verb === 'share' && update },
  { flag: '--keep-edits', since: '0.5.0', isUsed: ({ keepEdits }) => keepEdits },
  { flag: '--sha256', since: '0.5.0', isUsed: ({ sha256 }) => sha256 },
  { flag: '--header', since: '0.5.0', isUsed: ({ header }) => header?.length },
  { flag: '--share', since: '0.5.0', isUsed: ({ share }) => share },
  { flag: '--keep-edits for `share`', since: '0.6.0', isUsed: ({ verb, keepEdits }) => verb === 'share' && keepEdits },
];

/**
 * Call this before a command changes anything. An earlier peer still does all that it understands.
 * @param data as `--data`
 * @returns a warning if the peer runs an earlier release
 * @throws {CommandError} BAD_REQUEST if it cannot do what the options ask
 */
export async function checkRelease(
  { peer, note }: RunningPeer,
  data: string | undefined,
  options: NewerOptions = {},
): Promise<string | undefined> {
  const release = note.release ?? (await peer.earlierRelease());
  if (!isBefore(release, programVersion())) return undefined;
  const problem = `your peer (process ${note.pid}) still runs release ${release}`;
  const advice = `restart it: run \`${stopCall(data)}\`, then start it again`;
  const need = NEEDS.find(({ since, isUsed }) => isUsed(options) && isBefore(release, since));
  if (need) throw new CommandError('BAD_REQUEST', `${problem}, which lacks ${need.flag}; ${advice}`);
  return `${problem}; to get ${programVersion()}, ${advice}`;
}

/** What commands use without being asked, unless the running peer is too old for it. */
export interface Abilities {
  /** An earlier peer ends the open delivery of a path that is sent again. */
  readonly keepOthers: boolean;
  /** `ShareOptions.willOffer`. */
  readonly willOffer: boolean;
  readonly ownTargets: boolean;
  readonly leaveOutChanging: boolean;
}

export function abilitiesOf({ release }: RunningPeer['note']): Abilities {
  const since = (first: string) => release !== undefined && !isBefore(release, first);
  return {
    keepOthers: since('0.6.0'),
    willOffer: since('0.7.0'),
    ownTargets: since('0.7.0'),
    leaveOutChanging: since('0.7.0'),
  };
}

function isBefore(release: string, other: string): boolean {
  const numbersOf = (text: string) => text.split(/\D/, 3).map(Number);
  const others = numbersOf(other);
  const differences = numbersOf(release).map((number, at) => number - others[at]);
  return (differences.find((each) => each !== 0) ?? 0) < 0;
}
