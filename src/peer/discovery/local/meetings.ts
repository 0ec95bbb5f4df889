import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MdnsMessage, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { KnownPeer } from '../../swarm/connecting/candidates.ts';
import { type Inquiry, MeetingAnswers } from './meeting-answers.ts';
import { MeetingQuestions } from './meeting-questions.ts';
import { MetPeers } from './met-peers.ts';
import {
  encodeNeighbourMessage,
  MAX_HASHES,
  type NeighbourMessage,
  parseNeighbourMessage,
} from './neighbour-messages.ts';
import { isComplete, isPublished, mayTell, type OwnContent, type OwnContents } from './own-contents.ts';
import type { Roster } from './roster.ts';

const TOPIC = 'sha1';
/** The time that a new download needs to be answered, and to connect. */
const FIRST_CONTACT_MS = 1_500;

export interface MeetingsOptions {
  readonly mdns: MdnsSocket;
  readonly own: OwnContents;
  readonly roster: Roster;
  /** Opens the firewall of this machine. */
  readonly admit: (endpoint: PeerEndpoint) => void;
  readonly scope: Scope;
}

/**
 * Lets the peers of a content in one network find each other. A peer names its port and the sha1s that it has or wants.
 * Those that have something to exchange with it answer the same way; in a crowd, only a few of them. The asker and the
 * answerer then open their firewalls for each other, and both try to connect.
 */
export class Meetings {
  /** Is told each sha1 that a peer wants and this one does not answer for. It may add it, which is then answered. */
  onUnknown: ((sha1: string) => void) | undefined;
  readonly #options: MeetingsOptions;
  readonly #met: MetPeers;
  readonly #questions: MeetingQuestions;
  readonly #answers: MeetingAnswers;

  constructor(options: MeetingsOptions) {
    const { mdns, roster, scope } = options;
    this.#options = options;
    this.#met = new MetPeers(scope.clock);
    this.#questions = new MeetingQuestions((some, isRepeat) => this.#ask(some, isRepeat), this.#met, scope);
    this.#answers = new MeetingAnswers((inquiries) => this.#answer(inquiries), roster, scope);
    mdns.on(TOPIC, (received) => this.#receive(received));
  }

  /** Tells the network of a content, unless it has its peers already. */
  begin(own: OwnContent): void {
    if (!own.events.isServed?.()) this.#questions.begin(own);
  }

  /**
   * Asks if a content lacks something again. Outside a crowd, a download that has asked also tells that it has its
   * metadata or is complete, because peers that it could not help before may be waiting.
   */
  changed(own: OwnContent): void {
    const hasAsked = this.#questions.ageOf(own) !== undefined;
    if (hasAsked && isComplete(own)) this.#questions.end(own);
    const mustTell = hasAsked ? !this.#options.roster.isCrowd : !isComplete(own);
    if (mustTell) this.begin(own);
  }

  /** Call this when the machine may be in another network. */
  moved(): void {
    for (const own of this.#options.own.all) this.#questions.begin(own);
  }

  /** Asks again for a download that has no useful peer. */
  repeat(own: OwnContent): void {
    this.#met.forgetOld();
    // They do not answer again, and the download may have given them up while a firewall was in the way.
    for (const { host, port } of this.#met.of(own)) own.events.peers([{ host, port }], { kind: 'local' });
    if (this.#questions.ageOf(own) === undefined) this.#questions.begin(own);
    else this.#questions.repeat(own);
  }

  /** Returns true if it is too early for `repeat`: a new download still asks by itself, or has just met a seeder. */
  isUnderWay(own: OwnContent): boolean {
    const isNew = (this.#questions.ageOf(own) ?? FIRST_CONTACT_MS) < FIRST_CONTACT_MS;
    return isNew && (!this.#met.hasAny(own) || this.#hasSeeder(own));
  }

  /**
   * For a download in a crowd that has met no seeder yet: returns a function that says whether it has by now. Its
   * announce by BEP 14 waits for that.
   */
  awaitSeeder(own: OwnContent): (() => boolean) | undefined {
    const isAwaited = this.#options.roster.isCrowd && !isComplete(own) && !this.#hasSeeder(own);
    return isAwaited ? () => this.#hasSeeder(own) : undefined;
  }

  /** Call this for each connection with another peer, in either direction. */
  linked(host: string): void {
    this.#met.linked(host);
  }

  end(own: OwnContent): void {
    this.#questions.end(own);
    this.#met.forget(own);
  }

  #ask(some: readonly OwnContent[], isRepeat: boolean): void {
    const current = some.filter((own) => this.#isCurrent(own));
    this.#options.mdns.askOnEachCard(TOPIC, (card) => {
      const allowed = current.filter(({ content }) => content.audience?.includesCard(card) ?? true);
      return allowed.length > 0 ? messageOf(allowed, { isRepeat }) : undefined;
    });
  }

  #receive(received: MdnsMessage): void {
    const { port, has = [], wants = [], askers = [], isRepeat = false } = parseNeighbourMessage(received.data) ?? {};
    if (port === undefined) return;
    const { own: contents, mdns, roster } = this.#options;
    this.#met.forgetOld();
    for (const sha1 of wants) if (!contents.get(sha1)) this.onUnknown?.(sha1);
    const endpoint = { host: received.host, port };
    const mine = (sha1s: readonly string[]) =>
      sha1s.flatMap((sha1) => contents.get(sha1) ?? []).filter((own) => mayTell(own, received));
    const available = mine(has).filter((own) => !isComplete(own) && !own.events.isServed?.());
    const common = [...new Set([...mine(wants), ...available])].slice(0, MAX_HASHES);
    const unmet = common.filter((own) => !this.#met.get(own, endpoint));
    if (received.kind === 'question') {
      // A seeder that turns up opens its firewall only for those that answer it.
      const optional = roster.isCrowd ? unmet.filter((own) => !isPublished(own) && !available.includes(own)) : [];
      if (roster.isCrowd) for (const own of mine(wants)) this.#questions.otherAsked(own);
      this.#owe(common.map((own) => ({ own, received, endpoint, isRepeat, isOptional: optional.includes(own) })));
    } else {
      this.#answers.otherAnswered(received, askers, has, wants);
      if (askers.includes(mdns.sender)) this.#meet(common, endpoint);
      else for (const own of unmet) this.#questions.otherAnswered(own);
    }
    for (const own of available) {
      const met = this.#met.get(own, endpoint);
      if (met) met.isSeeder = true;
    }
  }

  #owe(inquiries: readonly Inquiry[]): void {
    this.#meetAskers(inquiries.filter(({ isOptional }) => !isOptional));
    this.#answers.owe(inquiries.filter((inquiry) => this.#isOwed(inquiry)));
  }

  #isOwed({ own, endpoint, isRepeat, isOptional }: Inquiry): boolean {
    // Downloads that wait for the same busy seeder would only add to everybody's work.
    if (isOptional) return !(isEmpty(own) && (isRepeat || own.events.isServed?.()));
    const met = this.#met.get(own, endpoint);
    return met !== undefined && !(isRepeat && met.isAnswered);
  }

  #answer(inquiries: readonly Inquiry[]): boolean {
    const current = inquiries.filter(({ own, received }) => this.#isCurrent(own) && mayTell(own, received));
    // Before the answer, so that the askers find the way open.
    this.#meetAskers(current.filter(({ isOptional }) => isOptional));
    const contents = new Set<OwnContent>();
    const askers = new Set<string>();
    for (const { own, endpoint, received } of current) {
      const met = this.#met.get(own, endpoint);
      if (!met) continue;
      met.isAnswered = true;
      contents.add(own);
      askers.add(received.sender);
    }
    if (askers.size > 0) current[0].received.answer(messageOf([...contents], { askers: [...askers] }));
    return askers.size > 0;
  }

  #meetAskers(inquiries: readonly Inquiry[]): void {
    for (const ofAsker of Map.groupBy(inquiries, ({ endpoint }) => formatEndpoint(endpoint)).values()) {
      const [{ endpoint, isRepeat }] = ofAsker;
      const contents = ofAsker.map(({ own }) => own);
      // In a crowd, connecting from both ends costs too much. Elsewhere it gets TCP through a firewall on this side.
      const isDialing = this.#options.roster.isCrowd && contents.every(isComplete);
      this.#meet(contents, endpoint, { isWaiting: !isRepeat, isDialing });
    }
  }

  /** Opens the firewall for a peer, and passes it on to the contents that have room for it. */
  #meet(
    contents: readonly OwnContent[],
    endpoint: PeerEndpoint,
    signs?: Pick<KnownPeer, 'isWaiting' | 'isDialing'>,
  ): void {
    const accepting = contents.filter((own) => this.#met.add(own, endpoint));
    if (accepting.length > 0) this.#options.admit(endpoint);
    const peer = { ...endpoint, ...signs };
    for (const own of accepting) own.events.peers([peer], { kind: 'local' });
  }

  #hasSeeder(own: OwnContent): boolean {
    return this.#met.of(own).some(({ isSeeder }) => isSeeder);
  }

  #isCurrent(own: OwnContent): boolean {
    return this.#options.own.get(own.sha1) === own && own.content.port !== 0;
  }
}

/** Returns true for a download that has nothing to give yet. */
function isEmpty({ content }: OwnContent): boolean {
  const { left } = content.progress();
  return left === undefined || (left > 0 && left === content.size);
}

function messageOf(some: readonly OwnContent[], more: NeighbourMessage): Uint8Array {
  const { has, wants } = Object.groupBy(some, (own) => (isComplete(own) ? 'has' : 'wants'));
  const sha1sOf = (all?: readonly OwnContent[]) => all?.map(({ sha1 }) => sha1);
  return encodeNeighbourMessage({ port: some[0].content.port, has: sha1sOf(has), wants: sha1sOf(wants), ...more });
}
