// Node's parser refuses some replies that curl and browsers accept, even in its lenient mode: a space before a colon,
// or a length that is stated twice. So the head of a reply is rewritten before the parser sees it.

import type { Socket } from 'node:net';

export const MAX_HEAD_BYTES = 256 * 1024;

const NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const STATUS_LINE = /^HTTP\/(\d)(?:\.(\d))? +(\d{3})(?:[ \t]|$)/i;
const INTERIM = /^HTTP\/1\.\d 1(?!01)\d\d /;
const COMPRESSION = /^(?:x-)?(?:gzip|deflate|compress|br|zstd)$/;
const BEGINNING = 'HTTP/';
const LONGEST_END = '\r\n\r\n';

/** Tidies the head of the next reply on a connection. The body passes untouched. */
export function tidyNextReply(socket: Socket): void {
  const { push } = socket;
  const heads = new HeadTidier();
  socket.push = (chunk: Buffer | null) => {
    const bytes = chunk === null ? heads.end() : heads.add(chunk);
    if (heads.isDone) socket.push = push;
    const wantsMore = bytes.length === 0 || push.call(socket, bytes);
    return chunk === null ? push.call(socket, null) : wantsMore;
  };
}

/** Passes on the bytes of one reply. Whatever is no head stays as it is, for the parser to refuse. */
export class HeadTidier {
  isDone = false;
  /** One character for each byte. */
  #held = '';

  /** Returns the bytes that are ready. Do not call it once `isDone` is true. */
  add(chunk: Buffer): Buffer {
    const ends = /\n\r?\n/g;
    ends.lastIndex = Math.max(0, this.#held.length - LONGEST_END.length);
    this.#held += chunk.toString('latin1');
    let ready = '';
    while (!this.isDone) {
      if (/^[\r\n]/.test(this.#held)) this.#held = this.#held.replace(/^[\r\n]+/, '');
      const isHttp = BEGINNING.startsWith(this.#held.slice(0, BEGINNING.length).toUpperCase());
      const end = ends.exec(this.#held);
      const length = end ? ends.lastIndex : this.#held.length;
      if (!isHttp || length > MAX_HEAD_BYTES) this.isDone = true;
      if (!end || this.isDone) break;
      const head = tidyHead(this.#held.slice(0, length));
      ready += head;
      this.#held = this.#held.slice(length);
      this.isDone = !INTERIM.test(head);
      ends.lastIndex = 0;
    }
    return Buffer.from(this.isDone ? ready + this.#held : ready, 'latin1');
  }

  end(): Buffer {
    this.isDone = true;
    return Buffer.from(this.#held, 'latin1');
  }
}

function tidyHead(head: string): string {
  const [first, ...lines] = head.replaceAll(/\r?\n[ \t]+/g, ' ').split(/\r?\n/);
  const [, major, minor, status] = STATUS_LINE.exec(first) ?? [];
  if (status === undefined) return head;
  const fields = withOneLength(lines.flatMap(fieldOf));
  const version = major === '1' && minor === '0' ? '1.0' : '1.1';
  return [`HTTP/${version} ${status} `, ...fields.map(({ name, value }) => `${name}: ${value}`), '', ''].join('\r\n');
}

interface Field {
  readonly name: string;
  readonly value: string;
}

function fieldOf(line: string): Field[] {
  const colon = line.indexOf(':');
  const name = line.slice(0, colon).trimEnd().toLowerCase();
  const value = line.slice(colon + 1).replaceAll(/[^\t -~\x80-\xff]/g, ' ');
  return colon > 0 && NAME.test(name) ? [{ name, value: value.replace(/^[ \t]+/, '') }] : [];
}

/** Lengths that differ all stay, so that the parser refuses the reply. Chunks overrule a length (RFC 9112, 6.3). */
function withOneLength(fields: readonly Field[]): Field[] {
  const valuesOf = (wanted: string) =>
    fields.filter(({ name }) => name === wanted).flatMap(({ value }) => value.split(',').map((each) => each.trim()));
  const others = fields.filter(({ name }) => name !== 'content-length' && name !== 'transfer-encoding');
  const codings = new Set(valuesOf('transfer-encoding').map((each) => each.toLowerCase()));
  const compressions = [...codings].filter((each) => COMPRESSION.test(each));
  if (codings.has('chunked') || compressions.length > 0) {
    const value = [...compressions, ...(codings.has('chunked') ? ['chunked'] : [])].join(', ');
    return [...others, { name: 'transfer-encoding', value }];
  }
  const lengths = new Set(valuesOf('content-length'));
  return [...others, ...Array.from(lengths, (value) => ({ name: 'content-length', value }))];
}
