import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { newToken } from '../../api/access/tokens.ts';
import { type RunTokens, runFileIn, writeRunFile } from '../../net/run-file.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { OPERATOR_TOKEN_FILE } from '../options/access-tokens.ts';

/**
 * Returns the admin tokens that an instance makes for its user. The operator's is kept, so that a restart signs nobody out.
 * It writes nothing, because another instance may still use the folder.
 */
export function ownTokens(folder: string): RunTokens {
  return { runToken: newToken(), operatorToken: storedOperatorToken(folder) ?? newToken() };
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
export async function storeTokens(tokens: RunTokens, tracker: Tracker, logger: Logger): Promise<void> {
  const { member, listening } = tracker.settings;
  const endpoints = [
    ...listening.hosts.map((host) => ({ host, port: tracker.clientPort })),
    ...listening.moreAddresses.filter(({ protocol }) => protocol === 'tcp'),
  ];
  try {
    // Even an unchanged token is written, which makes its file private again.
    await replaceFile(join(member.folder, OPERATOR_TOKEN_FILE), `${tokens.operatorToken}\n`);
    await writeRunFile(runFileIn(member.folder), tokens, endpoints);
  } catch (error) {
    logger.warn(
      `commands need --admin-token-file, because no token can be stored in ${member.folder}: ${fileProblem(error as Error)}`,
    );
  }
}
