// Servers as they appear in public bug reports against downloaders. Each has the same file.

import { randomBytes } from 'node:crypto';
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { LOGIN_PAGE, RANGE_STYLES, sendFile, sendText } from '../../src/sharing/urls/testing/odd-replies.ts';

export const FILE = randomBytes(300_000);
const TAGGED = { etag: '"1"' };
const CSV = Buffer.from('id,name\n1,a\n');
const LONG_CSV = Buffer.from(`error,text\n${'1,<b>a</b>\n'.repeat(100)}`);

const whole = (request, response, bytes = FILE) => sendFile(request, response, bytes, { headers: TAGGED });

const failsFirst = (times, fail) => (request, response, count) =>
  count <= times ? fail(response) : whole(request, response);

const status =
  (code, headers = {}) =>
  (response) =>
    response.writeHead(code, headers).end();

const raw =
  (head, body = FILE) =>
  ({ socket }) =>
    socket.end(Buffer.concat([Buffer.from(head, 'latin1'), body]));

const LENGTH = `Content-Length: ${FILE.length}\r\n`;
const withLines = (lines) => ({ answer: raw(`HTTP/1.1 200 OK\r\n${LENGTH}${lines}\r\n\r\n`) });
const inChunk = (size, end) => Buffer.concat([Buffer.from(size), FILE, Buffer.from(end)]);
const HEX = FILE.length.toString(16);

const breaksOnce = (style) => (request, response, count) =>
  sendFile(request, response, FILE, { headers: TAGGED, ...style, cut: count === 1 ? 200_000 : undefined });

const stored = (encoding, bytes) => (request, response) =>
  sendFile(request, response, bytes, { headers: { 'content-encoding': encoding } });

/**
 * Fields of a server:
 * - `answer(request, response, count)`: the count is 1 for the first request;
 * - `path` and `file`, if they are not the usual ones;
 * - `hasDigest`: the user gives `--sha256`;
 * - `runs`: how often the user starts each program, at most;
 * - `curl`: false if curl does not deliver the file;
 * - `refusal`: our message if we do not deliver it, and the words of the reference that say why.
 */
export const ODD_SERVERS = {
  'fails twice with 500': { answer: failsFirst(2, status(500)) },
  'fails with 502': { answer: failsFirst(1, status(502)), hasDigest: true },
  'fails with 522': { answer: failsFirst(1, status(522)), curl: false },
  'fails with 408': { answer: failsFirst(1, status(408)) },
  'sends Retry-After': { answer: failsFirst(1, status(503, { 'retry-after': '1' })) },
  'sends RateLimit': { answer: failsFirst(1, status(429, { ratelimit: '"resolvers";r=0;t=1' })) },
  'drops the first connection': { answer: failsFirst(1, (response) => response.destroy()), curl: false },

  ...Object.fromEntries(
    RANGE_STYLES.map((ranges) => [
      `breaks off, and its ranges are ${ranges}`,
      { answer: breaksOnce({ ranges }), runs: 2, curl: ['right', 'short', 'as 200'].includes(ranges) },
    ]),
  ),
  'breaks off, and has another ETag each time': {
    answer: (request, response, count) => breaksOnce({ headers: { etag: `"${count}"` } })(request, response, count),
    hasDigest: true,
    runs: 2,
  },
  'breaks off, and states no length': { answer: breaksOnce({ framing: 'close' }), hasDigest: true, curl: false },
  'breaks off after every 10 kB': {
    answer: (request, response) =>
      sendFile(request, response, FILE.subarray(0, 40_000), { headers: TAGGED, cut: 10_000 }),
    file: FILE.subarray(0, 40_000),
    runs: 4,
  },
  'breaks off, and shows a login page once': {
    answer: (request, response, count) =>
      count === 2 ? sendText(response, LOGIN_PAGE) : breaksOnce()(request, response, count),
    hasDigest: true,
    runs: 3,
  },
  'answers a plain request with 206': {
    answer: (_request, response) =>
      response.writeHead(206, { 'content-range': `bytes 0-${FILE.length - 1}/${FILE.length}` }).end(FILE),
  },
  'answers with 203': { answer: (_request, response) => response.writeHead(203).end(FILE) },

  'redirects thirty times': { answer: failsFirst(30, status(302, { location: '/next' })) },
  'redirects to a path with spaces': { answer: failsFirst(1, status(301, { location: '/my files/a b.bin' })) },
  'wants its cookie back': {
    answer: (request, response) =>
      request.headers.cookie
        ? whole(request, response)
        : status(302, { location: '/x', 'set-cookie': 'a=1' })(response),
    curl: false,
  },
  'sets a cookie that is too large': withLines(`Set-Cookie: a=${'x'.repeat(5_000)}`),
  'sends early hints': { answer: raw(`HTTP/1.1 103 Early Hints\nLink : </a>\n\nHTTP/1.1 200 OK\r\n${LENGTH}\r\n`) },

  'states its length twice': withLines(LENGTH.trim()),
  'states its length as a list': {
    answer: raw(`HTTP/1.1 200 OK\r\nContent-Length: ${FILE.length}, ${FILE.length}\r\n\r\n`),
  },
  'has spaces in the names of headers': withLines('X-One : 1\r\nX Two: 2'),
  'has a control character in a header': withLines('X-One: a\x01b'),
  'folds a header': withLines('X-One: a,\r\n  b'),
  'has a header of 60 kB': withLines(`Content-Security-Policy: ${'x'.repeat(60_000)}`),
  'has a line that is no header': { ...withLines('Warning in line 3'), curl: false },
  'ends its lines without CR': { answer: raw(`HTTP/1.1 200 OK\nContent-Length: ${FILE.length}\n\n`) },
  'calls itself HTTP/2': { answer: raw(`HTTP/2 200\r\n${LENGTH}\r\n`) },
  'speaks HTTP/1.0 without a length': { answer: raw('HTTP/1.0 200 OK\r\n\r\n') },
  'sends both a length and chunks': {
    answer: raw(
      `HTTP/1.1 200 OK\r\nContent-Length: 7\r\nTransfer-Encoding: chunked\r\n\r\n`,
      inChunk(`${HEX}  \r\n`, '\r\n0\r\n\r\n'),
    ),
  },
  'is untidy about its chunks': {
    answer: raw(
      'HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\t, identity\r\n\r\n',
      inChunk(`${HEX}\r\n`, '\r\n0\r\n\r\n'),
    ),
  },
  'breaks off, and names a transfer encoding that is none': {
    answer: breaksOnce({ headers: { ...TAGGED, 'transfer-encoding': 'binary' } }),
    curl: false,
  },
  'sends a part with status 200, and the range of the whole': {
    answer: (request, response, count) =>
      count > 1
        ? whole(request, response)
        : response
            .writeHead(200, { 'content-length': 9, 'content-range': `bytes 0-${FILE.length - 1}/${FILE.length}` })
            .end(FILE.subarray(0, 9)),
    curl: false,
  },
  'ends its chunks without CR': {
    answer: raw('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n', inChunk(`${HEX}\n`, '\n0\n\n')),
    refusal: { message: /reply broke off|not valid HTTP/, reference: 'chunks whose lines end without CR' },
  },
  'states two lengths': {
    answer: raw(`HTTP/1.1 200 OK\r\nContent-Length: 7\r\n${LENGTH}\r\n`),
    refusal: { message: /sends a reply that is not valid HTTP/, reference: 'two different lengths' },
  },

  'sends CSV from a script': {
    answer: (_, response) => sendText(response, `${CSV}`, 'text/csv'),
    path: 'export.php?id=1',
    file: CSV,
  },
  'sends CSV as text/html': {
    answer: (_, response) => sendText(response, `${LONG_CSV}`),
    path: 'export.php',
    file: LONG_CSV,
    refusal: { message: /sends a web page/, reference: 'other text of the type `text/html`' },
  },
  'sends short JSON from an API': {
    answer: (_, response) => sendText(response, '{"version":"1.2"}', 'application/json'),
    path: 'latest',
    file: Buffer.from('{"version":"1.2"}'),
  },
  'sends a page that the user wants': {
    answer: (_, response) => sendText(response, LOGIN_PAGE),
    path: 'about',
    file: Buffer.from(LOGIN_PAGE),
    refusal: { message: /sends a web page/, reference: 'a web page, such as a login form' },
  },
  'sends a few words that the user wants': {
    answer: (_, response) => sendText(response, 'All is well', 'text/plain'),
    path: 'latest',
    file: Buffer.from('All is well'),
  },

  'stores gzip, and the digest is of that': {
    answer: stored('gzip', gzipSync(FILE)),
    file: gzipSync(FILE),
    hasDigest: true,
  },
  ...Object.fromEntries(
    Object.entries({ gzip: gzipSync, deflate: deflateSync, br: brotliCompressSync, zstd: zstdCompressSync }).map(
      ([encoding, compress]) => [
        `stores ${encoding}, and the digest is of the plain file`,
        { answer: stored(encoding, compress(FILE)), hasDigest: true, curl: false },
      ],
    ),
  ),
  'decompresses its file unless gzip is accepted': {
    answer: (request, response) =>
      request.headers['accept-encoding'] === 'gzip'
        ? stored('gzip', gzipSync(FILE))(request, response)
        : sendFile(request, response, FILE, { headers: { 'x-goog-stored-content-encoding': 'gzip' } }),
    file: gzipSync(FILE),
    hasDigest: true,
    curl: false,
  },
};
