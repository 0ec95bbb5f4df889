import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import { Cookies } from '../../src/net/http/cookies.ts';
import { HeadTidier } from '../../src/net/http/tidy-head.ts';
import { Scope } from '../../src/runtime/scope.ts';
import { isPage } from '../../src/sharing/urls/server/not-the-file.ts';
import { parseRateLimit } from '../../src/sharing/urls/server/rate-limit.ts';
import { Reply, START_BYTES } from '../../src/sharing/urls/server/reply.ts';
import { serverMessage } from '../../src/sharing/urls/server/server-message.ts';
import { parseFileName } from '../../src/sharing/urls/server/suggested-name.ts';
import { anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const ADDRESS = { url: 'https://example.org/get', headers: {}, isConfined: false };

/** The reply to a typed URL: its head, the headers that we interpret, and the beginning of its body. */
export const webReplies: Target = {
  name: 'web-replies',
  covers: [
    'net/http/tidy-head.ts',
    'sharing/urls/digests/stated-digest.ts',
    'sharing/urls/server/encodings.ts',
    'sharing/urls/server/rate-limit.ts',
    'sharing/urls/server/suggested-name.ts',
  ],
  refusals: [],
  tokens: ['\r\n', '\n', '\n\n', '\n ', ' :', ',', ';', '"', '../', '<!--', '-->', 'HTTP/1.1 103 \r\n\r\n'],
  sample(random) {
    const digest = Buffer.from(exactBytes(random, 32));
    const fields = anyList(random, 8, () =>
      random.pick([
        'Content-Length: 100',
        'Content-Range: bytes 0-99/200',
        'Transfer-Encoding: chunked',
        `Content-Encoding: ${random.pick(['gzip', 'br', 'zstd', 'x-gzip, deflate'])}`,
        `Content-Disposition: attachment; filename="${anyText(random)}"`,
        "Content-Disposition: inline; filename*=UTF-8''%c3%a4.csv",
        'Content-Type: text/html',
        'RateLimit: "api";r=0;t=55',
        'X-RateLimit-Reset: 1800000000',
        `Set-Cookie: a=${anyText(random)}; Path=/; Domain=example.org`,
        `X-Linked-ETag: "${digest.toString('hex')}"`,
        `Repr-Digest: sha-256=:${digest.toString('base64')}:`,
      ]),
    );
    const text = Buffer.from(random.pick(['<!-- a --><html>', '{"error":1}', anyText(random)]));
    const head = [`HTTP/1.1 ${random.pick([200, 206, 416])} OK`, ...fields, '', ''].join('\r\n');
    return Buffer.concat([Buffer.from(head), random.pick([text, gzipSync(text)])]);
  },
  async check(input, random) {
    const tidy = tidied([Buffer.from(input)]);
    const at = random.integer(0, input.length);
    assert.deepEqual(tidied([Buffer.from(input.subarray(0, at)), Buffer.from(input.subarray(at))]), tidy);
    const [head, ...body] = tidy.toString('latin1').split('\r\n\r\n');
    const [first, ...lines] = head.split('\r\n');
    const headers = Object.fromEntries(lines.map((line) => /^(.*?): (.*)$/s.exec(line)?.slice(1) ?? []));
    assert.ok((parseRateLimit(headers, 0) ?? 1) > 0);
    assert.doesNotMatch(parseFileName(headers['content-disposition']) ?? 'none', /^\.{0,2}$|[/\0]/);
    await new Cookies(() => {}).store(new URL(ADDRESS.url), [headers['set-cookie'] ?? []].flat());

    const chunks = (async function* () {
      yield Buffer.from(body.join('\r\n\r\n'), 'latin1');
    })();
    const source = {
      scope: Scope.root(),
      from: 0,
      slot: { isSpare: false, keep() {} },
      awaitData: <T>(next: Promise<T>) => next,
    };
    const reply = new Reply({ status: Number(first.split(' ')[1]), headers, redirects: [], body: chunks }, source);
    const { file, range } = reply;
    if (file.sha256 !== undefined) assert.match(file.sha256, /^[0-9a-f]{64}$/);
    if (range) assert.ok(!(range.start >= range.end || range.end > (file.size ?? range.end)));
    const start = await reply.start();
    assert.ok(start.length <= START_BYTES);
    isPage(start, headers['content-type'] ?? '');
    assert.doesNotMatch(serverMessage(ADDRESS, start), /\p{Cc}/u);
  },
};

function tidied(chunks: readonly Buffer[]): Buffer {
  const tidier = new HeadTidier();
  const passed = chunks.map((chunk) => (tidier.isDone ? chunk : tidier.add(chunk)));
  return Buffer.concat(tidier.isDone ? passed : [...passed, tidier.end()]);
}
