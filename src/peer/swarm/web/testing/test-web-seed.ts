import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { encodeMetainfo } from '../../../../bittorrent/metainfo-create.ts';
import type { TestContent } from '../../../store/testing/test-content.ts';
import type { DownloadEvent } from '../../../swarm/download.ts';

/** Returns the content with a torrent that names these web seeds. */
export function withWebSeeds(content: TestContent, ...webSeeds: string[]): TestContent {
  return { ...content, metainfo: encodeMetainfo(content.info.infoBytes, { webSeeds }) };
}

/** Returns what the user was told of web seeds. */
export function problemsIn(events: readonly DownloadEvent[]) {
  return events.filter((event) => event.type === 'web seed');
}

/** Starts a web server on loopback for faults that a real one cannot be made to have. */
export async function serve(t: TestContext, answer: RequestListener) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url ?? '');
    answer(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { server, asked, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` };
}

/** Returns the URL of a port on loopback that refuses connections. */
export async function refusingUrl(t: TestContext): Promise<string> {
  const { server, url } = await serve(t, () => {});
  await once(server.close(), 'close');
  return url;
}

/** No DNS label is this long, so the look-up fails without asking a name server. */
export const UNKNOWN_HOST_URL = `http://${'a'.repeat(64)}.invalid/`;

/** Sends the requested range of the file whose path ends the URL. @param maxBytes sends at most this many */
export function sendRange(
  content: TestContent,
  request: IncomingMessage,
  response: ServerResponse,
  maxBytes = Number.POSITIVE_INFINITY,
): void {
  const file = content.file(
    [...content.info.files].findIndex(({ path }) => request.url?.endsWith(`/${path.join('/')}`)),
  );
  const [first, wanted] = (request.headers.range?.match(/\d+/g) ?? []).map(Number);
  const last = Math.min(wanted, first + maxBytes - 1);
  response.writeHead(206, {
    'content-range': `bytes ${first}-${last}/${file.length}`,
    'content-length': last - first + 1,
  });
  response.end(file.subarray(first, last + 1));
}
