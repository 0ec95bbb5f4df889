// Up to release 0.8.0, a file from a URL was shared unless its request looked private. The job does not say whether the
// user gave `--share`, so a file stays shared only if nothing else can explain that. This runs before any content is
// opened, so that nothing is announced again.

import type { PeerDatabase } from '../database.ts';
import type { EntryRow } from '../entry-table.ts';

/** With no other parameters in its query, a URL looked public. */
const HARMLESS_PARAMETER = /^(?:download(?:=(?:true|1|yes)?)?|raw=true|inline=false)$/i;
const WORK_FOLDER = /\.url-[0-9a-f]{8}(?:-0)?\.swarmkeeper-part$/;

interface FormerRequest {
  readonly address: { readonly url: string; readonly headers: object };
  isShared: boolean;
}

interface FormerState {
  readonly url: { readonly request?: FormerRequest; readonly file?: { sha1?: string }; sharing?: string };
  readonly contents?: Record<string, object>;
  readonly deliveries?: Record<string, object>;
}

/** @throws {StorageError} */
export function withdrawUnaskedShares(database: PeerDatabase): void {
  const formerRows = () => database.entries.having('url').filter((row) => stateOf(row).url.sharing === undefined);
  if (formerRows().length === 0) return;
  database.entries.rewrite(() => {
    // A download that may still copy from its neighbours finds the file of its copy again.
    for (const { sha1, folder } of database.contents()) if (WORK_FOLDER.test(folder)) database.removeContent(sha1);
    return formerRows().map((row) => converted(row, database));
  });
}

function converted(row: EntryRow, database: PeerDatabase): EntryRow {
  const state = stateOf(row);
  const { request, file } = state.url;
  const sha1 = file?.sha1;
  const isShared = request ? request.isShared : sha1 !== undefined;
  const isOffered = sha1 !== undefined && state.deliveries?.[sha1] !== undefined;
  const isUnasked = isShared && !isOffered && !(request && lookedPrivate(request));
  state.url.sharing = isUnasked ? 'withdrawn' : 'on request';
  if (isUnasked && request) request.isShared = false;
  if (isUnasked && sha1 !== undefined) {
    delete file!.sha1;
    delete state.contents?.[sha1];
    // The user may have shared the same bytes with `share`.
    if (!database.saved(sha1)?.isShared) database.removeContent(sha1);
  }
  return { ...row, state: JSON.stringify(state) };
}

function lookedPrivate({ address }: FormerRequest): boolean {
  const { username, password, search } = new URL(address.url);
  const parameters = search === '' ? [] : search.slice(1).split('&');
  const hasSecretQuery = parameters.some((each) => !HARMLESS_PARAMETER.test(each));
  return hasSecretQuery || username + password !== '' || Object.keys(address.headers).length > 0;
}

function stateOf(row: EntryRow): FormerState {
  return JSON.parse(row.state);
}
