import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { authority, unmapped, withoutZone } from '../../../net/address.ts';
import type { ServedContent, ServedFile } from '../../../sharing/items/files/served-content.ts';
import { parseRange } from '../byte-range.ts';
import { fileHeaders } from '../file-headers.ts';
import { linkPage, PAGE_HEADERS } from './link-page.ts';
import type { LinkPath } from './link-path.ts';
import { MAX_ZIPPED_FILES, TOO_MANY_FOR_ZIP, zipEntries, zipStream } from './zip-stream.ts';

const TORRENT_TYPE = 'application/x-bittorrent';
const HOST = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i;

/** A request for something below a valid link. */
export interface Visit {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly asked: LinkPath;
  readonly content: ServedContent;
  /** Aborted when the reply has ended, in whatever way. */
  readonly signal: AbortSignal;
}

let zippedFiles = 0;

/** Sends the page, a file, the archive or the torrent of a content. @throws if the reply breaks off */
export async function reply(visit: Visit): Promise<void> {
  const { request, response, asked, content } = visit;
  const { name, isFolder } = content;
  const { path = isFolder ? '' : content.files(0, 1)[0].path } = asked;
  const isWhole = path === '' || path === name || path === `${name}/`;
  // This is how `swarmkeeper get LINK` asks.
  const wantsTorrent = isWhole && request.headers.accept?.startsWith(TORRENT_TYPE);
  const file = content.find(path);
  if (wantsTorrent || path === `${name}.torrent`) {
    const torrent = content.torrent(`http://${hostOf(request)}/${asked.token}/`);
    sendWhole(response, 200, fileHeaders(`${name}.torrent`, 'attachment'), torrent);
  } else if (file) await sendFile(visit, file);
  else if (isWhole)
    sendWhole(response, 200, PAGE_HEADERS, linkPage(content, asked.token, asked.after, await content.details()));
  else if (path === `${name}.zip`) await sendZip(visit);
  else sendText(response, 404, 'This link has no such file.');
}

export function sendText(response: ServerResponse, status: number, text: string, more: OutgoingHttpHeaders = {}): void {
  sendWhole(response, status, { 'content-type': 'text/plain; charset=utf-8', ...more }, `${text}\n`);
}

function sendWhole(response: ServerResponse, status: number, headers: OutgoingHttpHeaders, body: string | Uint8Array) {
  response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) }).end(body);
}

async function sendFile({ request, response, asked, content, signal }: Visit, file: ServedFile): Promise<void> {
  const { size, index, path } = file;
  const etag = `"${content.sha1}-${index}"`;
  const { range: wanted, 'if-range': known = etag } = request.headers;
  const range = known === etag ? parseRange(wanted, size) : undefined;
  if (range === 'unsatisfiable') {
    sendText(response, 416, `The file has only ${size} bytes.`, { 'content-range': `bytes */${size}` });
    return;
  }
  const { start, end } = range ?? { start: 0, end: size };
  response.writeHead(range ? 206 : 200, {
    ...fileHeaders(path, asked.saves ? 'attachment' : 'inline'),
    ...(range && { 'content-range': `bytes ${start}-${end - 1}/${size}` }),
    'accept-ranges': 'bytes',
    etag,
    'content-length': end - start,
  });
  // The first bytes may wait for the rate limit. `flushHeaders` would encode the file's name a second time.
  response.write(Buffer.alloc(0));
  if (request.method === 'HEAD') response.end();
  else await pipeline(file.read(start, end, signal), response);
}

async function sendZip({ request, response, content, signal }: Visit): Promise<void> {
  const { name, fileCount } = content;
  const details = await content.details();
  const entries = zipEntries(content, details);
  if (entries > MAX_ZIPPED_FILES) {
    sendText(response, 404, TOO_MANY_FOR_ZIP);
    return;
  }
  if (zippedFiles + entries > MAX_ZIPPED_FILES) {
    sendText(response, 503, 'Too many archives are being downloaded. Try again in a minute.', { 'retry-after': '60' });
    return;
  }
  zippedFiles += entries;
  try {
    const isHead = request.method === 'HEAD';
    const files = content.files(0, fileCount);
    const { size, bytes } = await zipStream({ name, files, details }, isHead ? AbortSignal.abort() : signal);
    const headers = fileHeaders(`${name}.zip`, 'attachment');
    response.writeHead(200, { ...headers, 'accept-ranges': 'none', 'content-length': size });
    if (isHead) response.end();
    else await pipeline(bytes, response);
  } finally {
    zippedFiles -= entries;
  }
}

/** Returns where the client has reached this server. Behind a forwarded port, only the client knows that. */
function hostOf({ headers: { host = '' }, socket }: IncomingMessage): string {
  return HOST.test(host) ? host : authority(withoutZone(unmapped(socket.localAddress ?? '')), socket.localPort ?? 0);
}
