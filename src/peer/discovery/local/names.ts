import type { Heard, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import type { NameMatch } from '../cluster/find-content.ts';
import { Allowance } from './allowance.ts';
import { NearbyContents } from './nearby-contents.ts';
import { encodeNeighbourMessage, firstThatFit, MAX_KNOWN, parseNeighbourMessage } from './neighbour-messages.ts';
import { comparable, type OwnContents } from './own-contents.ts';

const TOPIC = 'name';
/** When a question is sent, in milliseconds from the start. Peers that have answered ignore the repeats. */
export const ASK_AT_MS = [0, 100, 600, 1_500, 3_000, 4_500];
export const NAME_ANSWERS = { burst: 100, perSecond: 40 };
/** Peers whose answers count in one search. Anybody can pose as any number of them, so one address gets only a part. */
const ANSWERING = { total: 2_000, perSource: 50 };

/** A search for a name that is under way. */
export interface NameSearch {
  /** The contents of that name so far and, unless it must be whole, those whose names start with it. */
  readonly found: NearbyContents;
  /** Whether a peer has more of them than it told. */
  readonly hasMore: boolean;
  /** Resolves when the first question is sent. */
  readonly asked: Promise<void>;
  /** Stops asking, but keeps listening. */
  quiet(): void;
  end(): void;
}

/** Asks the peers of this network for a name, and answers their questions. A peer without such a content stays silent. */
export class Names {
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #machine: string;
  readonly #allowance = new Allowance(NAME_ANSWERS);

  constructor(mdns: MdnsSocket, own: OwnContents, machine: string) {
    this.#mdns = mdns;
    this.#own = own;
    this.#machine = machine;
    mdns.on(TOPIC, (heard) => heard.kind === 'question' && this.#answer(heard));
  }

  /** @param onAnswer is called when `found` has grown */
  search(typed: string, onAnswer: () => void, match: NameMatch = 'start'): NameSearch {
    const name = comparable(typed);
    const counts = (each: { readonly name: string }) =>
      match === 'start' ? comparable(each.name).startsWith(name) : comparable(each.name) === name;
    const found = new NearbyContents();
    found.add({ machine: this.#machine, host: undefined }, [...this.#own.named(name)].filter(counts));
    const [answered, quota] = [new Set<string>(), new Quota(ANSWERING)];
    const stopListening = this.#mdns.on(TOPIC, ({ kind, data, host, sender }) => {
      const answer = kind === 'answer' && !answered.has(sender) ? parseNeighbourMessage(data) : undefined;
      if (answer?.name !== name || !quota.take(host)) return;
      answered.add(sender);
      const { machine = host, contents = [], hasMore = false } = answer;
      const matches = contents.filter(counts);
      found.add({ machine, host }, matches);
      search.hasMore ||= hasMore;
      if (matches.length > 0) onAnswer();
    });
    const ask = () => this.#mdns.ask(TOPIC, encodeNeighbourMessage({ name, known: [...answered].slice(0, MAX_KNOWN) }));
    let timers: NodeJS.Timeout[] | undefined = [];
    const quiet = () => {
      for (const timer of timers ?? []) clearTimeout(timer);
      timers = undefined;
    };
    const asked = this.#mdns.ready.then(() => {
      if (timers) ask();
      timers &&= ASK_AT_MS.slice(1).map((ms) => setTimeout(ask, ms));
    });
    const end = () => {
      quiet();
      stopListening();
    };
    const search = { found, hasMore: false, asked, quiet, end };
    return search;
  }

  #answer({ data, answer }: Heard): void {
    const { name, known = [] } = parseNeighbourMessage(data) ?? {};
    if (name === undefined || known.includes(this.#mdns.sender) || this.#allowance.waitMs > 0) return;
    const page = firstThatFit(this.#own.named(name), Buffer.byteLength(name));
    if (page.contents.length === 0) return;
    this.#allowance.take();
    answer(encodeNeighbourMessage({ machine: this.#machine, name, ...page }));
  }
}
