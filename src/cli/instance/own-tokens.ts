import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { newToken } from '../../api/access/tokens.ts';
import { type RunTokens, runFileIn, writeRunFile } from '../../net/run-file.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { OPERATOR_TOKEN_FILE } from '../options/access-tokens.ts';

/** The admin tokens that an instance makes for its user. */
export interface OwnTokens extends RunTokens {
  /** False if the data folder has the operator's token already. It is kept, so that a restart signs nobody out. */
  readonly isNew: boolean;
}

/** Writes nothing, because another instance may still use the folder. */
export function ownTokens(folder: string): OwnTokens {
  const stored = storedOperatorToken(folder);
  return { runToken: newToken(), operatorToken: stored ?? newToken(), isNew: stored === undefined };
}

export function storedOperatorToken(folder: string): string | undefined {
  try {
    return /^[\w-]{22,}$/.exec(readFileSync(join(folder, OPERATOR_TOKEN_FILE), 'utf8').trim())?.[0];
  } catch {
    // The instance is new. If the folder cannot be used, its start says why.
    return undefined;
  }
}

/** Leaves the tokens in the data folder of a running instance. A full disk must not stop the instance, so a failure is only logged. */
export async function storeTokens({ isNew, ...tokens }: OwnTokens, tracker: Tracker, logger: Logger): Promise<void> {
  const { member, listening } = tracker.settings;
  const endpoints = [
    ...listening.hosts.map((host) => ({ host, port: tracker.clientPort })),
    ...listening.moreAddresses.filter(({ protocol }) => protocol === 'tcp'),
  ];
  try {
    if (isNew) await replaceFile(join(member.folder, OPERATOR_TOKEN_FILE), `${tokens.operatorToken}\n`);
    await writeRunFile(runFileIn(member.folder), tokens, endpoints);
  } catch (error) {
    logger.warn(
      `commands need --admin-token-file, because no token can be stored in ${member.folder}: ${fileProblem(error as Error)}`,
    );
  }
}
