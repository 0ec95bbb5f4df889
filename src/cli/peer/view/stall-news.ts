import type { ContentStatus, PeerEvent, Stall } from '../../../peer/control/peer-control.ts';

interface Output {
  say(lines: readonly string[], json: object): void;
  warn(message: string): void;
}

interface Reported {
  /** Undefined after the end of a stall. */
  code: string | undefined;
  readonly warnedOf: Set<string>;
}

export function stallLine({ name, sha1 }: ContentStatus, { message }: Stall): string {
  return `${name ?? sha1} is waiting: ${message}`;
}

/** Says why downloads make no progress. Programs hear each change of the code; people hear each code once. */
export class StallNews {
  readonly #output: Output;
  /** By sha1, for downloads that are under way. */
  readonly #reported = new Map<string, Reported>();

  constructor(output: Output) {
    this.#output = output;
  }

  hear(event: PeerEvent): void {
    if (event.type === 'stall' || event.type === 'state') this.update(event.content);
    if (event.type === 'removed') this.#reported.delete(event.sha1);
  }

  update(content: ContentStatus): void {
    const { id, sha1, name, state, stall } = content;
    const reported = this.#reported.get(sha1) ?? { code: undefined, warnedOf: new Set() };
    if (state === 'seeding' || state === 'paused') this.#reported.delete(sha1);
    if (stall?.code === reported.code) return;
    reported.code = stall?.code;
    if (!stall) {
      this.#output.say([], { event: 'stall-ended', id, sha1, state });
      return;
    }
    const { code, message, since } = stall;
    this.#output.say([], { event: 'stalled', id, sha1, name, code, message, since });
    if (!reported.warnedOf.has(code)) this.#output.warn(stallLine(content, stall));
    reported.warnedOf.add(code);
    this.#reported.set(sha1, reported);
  }
}
