import { PASSKEY_PATTERN } from '../../bittorrent/tracker-target.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { needPasskey, PASSKEY } from '../torrent-command.ts';
import type { CatalogueClient } from './catalogue-client.ts';

/** How a peer seeds at a cluster. */
export interface SeedingRules {
  /** They may contain a passkey. */
  readonly trackers: readonly string[];
  readonly isPrivate: boolean;
}

const WHOLE_PASSKEY = new RegExp(`^${PASSKEY_PATTERN}$`);

/** @throws {CodedError} NEEDS_PASSKEY, BAD_PASSKEY, NOT_PRIVATE */
export async function seedingRules(client: CatalogueClient, passkey: string | undefined): Promise<SeedingRules> {
  const { announceUrls: urls } = await client.cluster();
  if (!needPasskey(urls)) {
    if (passkey === undefined) return { trackers: urls, isPrivate: false };
    throw new CodedError('NOT_PRIVATE', 'you gave a passkey, but this tracker is open, so everybody could download');
  }
  if (passkey === undefined) {
    throw new CodedError('NEEDS_PASSKEY', 'the tracker is private, so your peer needs a passkey to seed');
  }
  if (!WHOLE_PASSKEY.test(passkey)) {
    throw new CodedError('BAD_PASSKEY', 'a passkey has 16 to 64 letters, digits, dashes or underscores');
  }
  await client.requirePasskey(passkey);
  return { trackers: urls.map((url) => url.replace(`/${PASSKEY}/`, `/${passkey}/`)), isPrivate: true };
}
