import { isAway } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, PeerEvent, Stall } from '../../../sharing/base/peer-control.ts';

interface Output {
  say(lines: readonly string[], json: object): void;
  warn(message: string): void;
}

interface Reported {
  /** Undefined after the end of a stall. */
  code: string | undefined;
  readonly warnedOf: Set<string>;
}

/** @param isOfCommand true if a command in a terminal has it, which `resume` cannot reach */
export function stallLine(content: ContentStatus, { message }: Stall, isOfCommand = false): string {
  const { name, sha1 } = content;
  const remedy = isOfCommand ? 'stop the command and run it again' : `run \`swarmkeeper resume ${sha1}\``;
  return `${name ?? sha1} is waiting: ${message}${isAway(content) ? `. To allow this network, ${remedy}` : ''}`;
}

/** Says why downloads make no progress. Each change of the code is a JSON event, but each code warns only once. */
export class StallReporter {
  readonly #output: Output;
  readonly #isOfCommand: boolean;
  /** By sha1, for downloads that are under way, and for what waits for its network. */
  readonly #reported = new Map<string, Reported>();

  /** @param isOfCommand see `stallLine` */
  constructor(output: Output, isOfCommand = false) {
    this.#isOfCommand = isOfCommand;
    this.#output = output;
  }

  onEvent(event: PeerEvent): void {
    if (event.type === 'stall' || event.type === 'state') this.update(event.content);
    if (event.type === 'removed') this.#reported.delete(event.sha1);
  }

  update(content: ContentStatus): void {
    const { id, sha1, name, state, stall } = content;
    const reported = this.#reported.get(sha1) ?? { code: undefined, warnedOf: new Set() };
    const wasAway = reported.code === 'OTHER_NETWORK';
    if (!stall && (wasAway || state === 'seeding' || state === 'paused')) this.#reported.delete(sha1);
    if (stall?.code === reported.code) return;
    reported.code = stall?.code;
    if (!stall) {
      this.#output.say([], { event: 'stall-ended', id, sha1, state });
      return;
    }
    const { code, message, since } = stall;
    this.#output.say([], { event: 'stalled', id, sha1, name, code, message, since });
    if (!reported.warnedOf.has(code)) this.#output.warn(stallLine(content, stall, this.#isOfCommand));
    reported.warnedOf.add(code);
    this.#reported.set(sha1, reported);
  }
}
