import { hash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { gzipSync } from 'node:zlib';
import type { Random } from '../../../runtime/testing/random.ts';
import { LOGIN_PAGE, RANGE_STYLES, type ReplyStyle, sendFile, sendText } from './odd-replies.ts';

const FAULTS = ['cut', 'cut', 'kill', 'kill', 'drop', '500', '503', '429', 'page', 'complaint', 'other file'] as const;
const MOST_FAULTS = 8;

/** A server with a random character, whose first replies have random faults. After those, it delivers. */
export class RandomServer {
  /** What the download must end with. */
  file: Buffer;
  /** Undefined if the user has none. */
  readonly sha256: string | undefined;
  /** The number of faults that have happened. */
  faultCount = 0;
  /** Must end the download, which is in the middle of a reply. */
  onKill = () => {};
  readonly #random: Random;
  readonly #style: ReplyStyle;
  readonly #tags: 'stable' | 'changing' | 'none';
  readonly #isCompressed: boolean;
  readonly #needsCookie: boolean;
  readonly #faults: (typeof FAULTS)[number][];
  readonly #story: string[] = [];
  #stored: Buffer;

  constructor(random: Random) {
    this.#random = random;
    const hasDigest = random.chance(0.6);
    const ranges = random.pick(RANGE_STYLES);
    const bytes = Buffer.from(random.bytes(random.integer(150_000, 400_000)));
    // Without a digest, nothing could show that these replies are whole and fit together.
    const needsProof = !hasDigest && (ranges === 'bounded' || ranges === 'unmarked');
    const framing = needsProof ? 'length' : random.pick(['length', 'chunked', hasDigest ? 'close' : 'length'] as const);
    this.#tags = needsProof ? 'stable' : random.pick(['stable', 'stable', 'changing', 'none'] as const);
    this.#isCompressed = hasDigest && random.chance(0.25);
    this.#needsCookie = random.chance(0.3);
    this.#style = { ranges, framing };
    this.#stored = this.#isCompressed ? gzipSync(bytes) : bytes;
    this.file = random.pick([bytes, this.#stored]);
    this.sha256 = hasDigest ? hash('sha256', this.file) : undefined;
    this.#faults = Array.from({ length: random.integer(2, MOST_FAULTS) }, () => random.pick(FAULTS));
  }

  toString(): string {
    const character = { ...this.#style, tags: this.#tags, isCompressed: this.#isCompressed, sha256: !!this.sha256 };
    return [JSON.stringify(character), ...this.#story].join('\n');
  }

  readonly answer = (request: IncomingMessage, response: ServerResponse): void => {
    if (this.#needsCookie && request.headers.cookie !== 'visit=1') {
      return void response.writeHead(302, { location: request.url, 'set-cookie': 'visit=1' }).end();
    }
    const fault = this.#faults.shift();
    this.#story.push(`${request.headers.range ?? 'all'}: ${fault ?? 'no fault'}`);
    if (fault) this.faultCount++;
    if (fault === 'drop') return void response.destroy();
    if (fault === 'page') return void sendText(response, LOGIN_PAGE);
    if (fault === 'complaint') return void sendText(response, '{"error":"try later"}', 'application/json');
    if (Number(fault)) return void response.writeHead(Number(fault)).end();
    const bytes = fault === 'other file' ? this.#otherFile() : this.#stored;
    const tag = this.#tags === 'stable' ? hash('sha1', bytes) : this.#story.length;
    const headers = {
      ...(this.#tags !== 'none' && { etag: `"${tag}"` }),
      ...(this.#isCompressed && { 'content-encoding': 'gzip' }),
    };
    const cut = fault === 'cut' || fault === 'kill' ? this.#random.integer(0, 120_000) : undefined;
    sendFile(request, response, bytes, {
      ...this.#style,
      headers,
      cut,
      onHold: fault === 'kill' ? this.onKill : undefined,
    });
  };

  /** With a digest, one reply comes from an outdated mirror. Without one, the file changes. */
  #otherFile(): Buffer {
    const other = Buffer.from(this.#random.bytes(this.#stored.length - this.#random.pick([0, 0, 1_000])));
    if (this.sha256) return other;
    this.file = other;
    this.#stored = other;
    return other;
  }
}
