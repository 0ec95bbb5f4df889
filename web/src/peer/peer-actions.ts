// Requests from the pages to the peer. Functions that do not throw show errors as a toast.

import type { OfferView, PeerContentView, ShareView } from '../../../src/api/peer/peer-schemas.ts';
import { ApiFailure, authorization, send } from '../api/api-client.ts';
import { parseReply } from '../api/parse-reply.ts';
import { toast, toastError } from '../components/toasts.tsx';
import { navigate } from '../routing/router.ts';
import type { UrlOptions } from './downloads/url-request.ts';
import { offerOptions } from './send/deliveries/offer-options.ts';
import type { DroppedFolder } from './share/dropped-files.ts';

type AddedContentView = PeerContentView & { readonly warnings?: readonly string[] };

const CONTENTS = '/api/v1/contents';
/** Accepting an offer may have to wait until the sender's user has compared the code. */
const CONFIRM_MS = 10 * 60_000;
/** Before it replies, the peer may have to wait for a busy web server. */
const ADD_MS = 60_000;

export async function pause(sha1: string): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/pause`).catch(toastError);
}

/** Ends a pause, or tries again. The user's edits stay as they are. */
export async function resume(sha1: string): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/resume`, { keepEdits: true }).catch(toastError);
}

/** Asks for the originals of the files that the user has moved, deleted or edited. */
export async function restore(sha1: string): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/resume`).catch(toastError);
}

/** Resumes a download and replaces files of the user, or saves it in another place. @throws {ApiFailure} */
export async function resumeWith(
  sha1: string,
  how: { overwrite: true } | { folder?: string; saveAs?: string },
): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/resume`, how);
}

export async function recheck(sha1: string): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/recheck`).catch(toastError);
}

/** Removes a content. @param planId also deletes the files of this plan @throws {ApiFailure} */
export async function remove(sha1: string, planId?: string): Promise<void> {
  const query = planId === undefined ? 'deleteFiles=false' : `deleteFiles=true&planId=${planId}`;
  await send('DELETE', `${CONTENTS}/${sha1}?${query}`);
}

/**
 * Downloads a content.
 * @param content its sha1, magnet link or name, the path of a torrent file, or a URL
 * @param preview gets only the list of files, so that the user can choose
 * @param follow keeps it at the newest version
 * @throws {ApiFailure}
 */
export async function download(
  content: string,
  preview: boolean,
  follow: boolean,
  forUrl: UrlOptions,
): Promise<PeerContentView> {
  return withWarningsShown(await send('POST', CONTENTS, { content, preview, follow, ...forUrl }, ADD_MS));
}

/** Keeps a download at the newest version from now on. */
export async function follow({ sha1 }: PeerContentView): Promise<void> {
  await send('POST', CONTENTS, { content: sha1, follow: true }).catch(toastError);
}

export async function stopFollowing(sha1: string): Promise<void> {
  await send('DELETE', `${CONTENTS}/${sha1}/following`).catch(toastError);
}

/** Chooses whether to download files or folders of a content, given by their paths inside it. */
export async function chooseFiles(sha1: string, paths: readonly string[], isWanted: boolean): Promise<void> {
  await send('POST', `${CONTENTS}/${sha1}/choose`, { paths, isWanted }).catch(toastError);
}

/**
 * Downloads a content from the cluster's list, under the name that it has there.
 * @param preview gets only the list of files, so that the user can choose
 * @throws {ApiFailure}
 */
export async function downloadListed(sha1: string, name: string | null, preview = false): Promise<PeerContentView> {
  // A name with a leading dot would create a hidden file, which the user would not expect.
  const named = name && { name, saveAs: name.replace(/^\./, '_') };
  return withWarningsShown(await send('POST', CONTENTS, { content: sha1, preview, ...named }));
}

/** Removes a content if it is still a preview. The request outlasts the page, so nobody is left to see an error. */
export function dropPreview(sha1: string): void {
  fetch(`${CONTENTS}/${sha1}/preview`, { method: 'DELETE', headers: authorization(), keepalive: true }).catch(() => {});
}

/** @throws {ApiFailure} */
export async function downloadTorrent(file: Blob, preview: boolean): Promise<PeerContentView> {
  return withWarningsShown(await sendFile(`/api/v1/torrents?paused=${preview}`, file, 'application/x-bittorrent'));
}

export interface UploadAudience {
  /** The target that gets it privately. Without one, it is shared with everybody. */
  readonly to?: string | undefined;
  /** The ID of the received item that it answers. */
  readonly answerTo?: string | undefined;
}

/** Uploads a file to the peer, without a time limit. @throws {ApiFailure} */
export async function upload(file: File, { to, answerTo }: UploadAudience): Promise<ShareView> {
  const only = to === undefined ? '' : `&to=${encodeURIComponent(to)}&keepEdits=true&keepOthers=true`;
  const answer = answerTo === undefined ? '' : `&answerTo=${answerTo}`;
  return await sendFile<ShareView>(
    `/api/v1/uploads?name=${encodeURIComponent(file.name)}${only}${answer}`,
    file,
    'application/octet-stream',
  );
}

/**
 * Uploads a folder to the peer, file by file, and shares it. Nothing of it stays if that fails.
 * @param progress called with the number of files that have arrived
 * @throws {ApiFailure}
 */
export async function uploadFolder(
  { name, files }: DroppedFolder,
  { to, answerTo }: UploadAudience,
  progress: (done: number) => void,
): Promise<void> {
  const id = crypto.randomUUID();
  const uploaded = `/api/v1/folder-uploads/${id}`;
  try {
    for (const [done, { path, file }] of files.entries()) {
      progress(done);
      await sendFile(`${uploaded}/files?path=${encodeURIComponent(path)}`, file, 'application/octet-stream');
    }
    progress(files.length);
    const only = to === undefined ? {} : { to: [to], keepEdits: true, keepOthers: true, answerTo };
    await send('POST', `${uploaded}/share`, { name, ...only });
  } catch (error) {
    // The first error says what went wrong. If this fails too, the peer deletes the files when it starts again.
    await send('DELETE', uploaded).catch(() => {});
    throw error;
  }
}

/** Downloads a content that another machine offers. @param inBulk saves it in a folder for its sender @throws {ApiFailure} */
export async function acceptOffer({ sha1, id }: OfferView, inBulk: boolean): Promise<void> {
  await send('POST', `/api/v1/offers/${sha1}/accept?id=${id}`, inBulk ? { inBulk } : undefined, CONFIRM_MS);
}

export async function declineOffer({ sha1, id }: OfferView): Promise<void> {
  await send('POST', `/api/v1/offers/${sha1}/decline?id=${id}`).catch(toastError);
}

/**
 * Offers a complete content to other machines, and asks them to follow a watched one.
 * @param to names, labels, or `all`
 * @throws {ApiFailure}
 */
export async function offerTo(content: PeerContentView, to: readonly string[]): Promise<void> {
  const body = { to, keepOthers: true, ...offerOptions(content) };
  await send('PUT', `${CONTENTS}/${content.sha1}/machines`, body);
}

export async function endDelivery(sha1: string): Promise<void> {
  await send('DELETE', `${CONTENTS}/${sha1}/machines`).catch(toastError);
}

export async function stopAwaiting(id: string): Promise<void> {
  await send('DELETE', `/api/v1/awaited-names/${id}`).catch(toastError);
}

/** @throws {ApiFailure} */
export async function stopPeer(): Promise<void> {
  await send('POST', '/api/v1/peer/stop');
}

export function show(sha1: string): void {
  navigate(`/downloads/${sha1}`);
}

/** The warnings say, for example, what has changed about an item that the peer knew already. */
function withWarningsShown({ warnings = [], ...content }: AddedContentView): PeerContentView {
  if (warnings.length > 0) toast(warnings.map(asSentence).join(' '), 'info');
  return content;
}

function asSentence(warning: string): string {
  return warning.endsWith('.') ? warning : `${warning}.`;
}

async function sendFile<Answer>(path: string, file: Blob, type: string): Promise<Answer> {
  let reply: Response;
  try {
    reply = await fetch(path, {
      method: 'POST',
      body: file,
      headers: { ...authorization(), 'content-type': type },
      credentials: 'same-origin',
    });
  } catch {
    throw new ApiFailure(
      0,
      'UNREACHABLE',
      `the upload failed: the file cannot be read, or ${location.host} is not responding`,
    );
  }
  const answer = await reply
    .text()
    .then(parseReply)
    .catch(() => undefined);
  if (reply.ok) return answer as Answer;
  const { code = 'ERROR', message = `the server replied with status ${reply.status}` } = answer?.error ?? {};
  throw new ApiFailure(reply.status, code, message);
}
