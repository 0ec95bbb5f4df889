import { ADMIN_TOKEN_VARIABLE, adminToken, VIEWER_TOKEN_VARIABLE, viewerToken } from '../options/access-tokens.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { instanceBeside, trackerClientCommand, trackerToAsk, trackerToChange } from './client-options.ts';

export const ADMIN_TOKEN_OPTION = [
  '--admin-token-file <file>',
  `File with an admin token, for an instance that is not your own (or set ${ADMIN_TOKEN_VARIABLE})`,
] as const;

/** Creates a command that reads what an instance shows to viewers. */
export function readingCommand(name: string) {
  return trackerClientCommand(name)
    .option(...ADMIN_TOKEN_OPTION)
    .option(
      '--viewer-token-file <file>',
      `File with a viewer token, which is enough for reading (or set ${VIEWER_TOKEN_VARIABLE})`,
    );
}

type ReadingOptions = OptionsOf<typeof readingCommand> & { readonly config?: string };

/** Finds an instance, and a way to read it. @throws as `trackerToAsk` and `readableInstance` */
export async function trackerToRead(options: ReadingOptions): Promise<TrackerAddress> {
  const found = await trackerToAsk(options);
  return await readableInstance(found, options, await instanceBeside(found, options));
}

/** Like `trackerToRead`, for the instance that `publish` would change. A group may have several clusters. */
export async function catalogueToRead(options: ReadingOptions): Promise<TrackerAddress> {
  return await readableInstance(await trackerToChange(options), options, undefined);
}

/**
 * Returns the instance with the user's token. If a search has found a master that refuses this machine, it returns this machine's instance.
 * @param local from `instanceBeside`
 * @throws {CommandError} as `adminToken` and `approveRecipient`
 */
export async function readableInstance(
  found: TrackerAddress,
  options: ReadingOptions,
  local: TrackerAddress | undefined,
): Promise<TrackerAddress> {
  const isSearch = (options.tracker ?? options.adminTokenFile ?? options.viewerTokenFile) === undefined;
  if (isSearch) return local !== undefined && (await refuses(found)) ? local : found;
  const token = await givenToken(options);
  if (token === undefined) return found;
  const { approveRecipient } = await import('./token-recipient.ts');
  await approveRecipient(found, options);
  return { ...found, token };
}

/** Options come before variables, and the weaker token before the stronger one. */
async function givenToken({ adminTokenFile, viewerTokenFile }: ReadingOptions): Promise<string | undefined> {
  if (viewerTokenFile === undefined && adminTokenFile !== undefined) return await adminToken(adminTokenFile);
  return (await viewerToken(viewerTokenFile)) ?? (await adminToken(undefined));
}

async function refuses(instance: TrackerAddress): Promise<boolean> {
  const { askText } = await import('./api-client.ts');
  return await askText(instance, '/api/v1/settings', { timeoutMs: ANSWER_MS }).then(
    () => false,
    ({ code }) => code === 'UNAUTHORIZED',
  );
}

/** A master that is slower is not known to refuse, and `status` finds out by itself whether it hangs. */
const ANSWER_MS = 3_000;
