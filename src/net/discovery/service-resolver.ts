import dns, { type Answer, type Question } from 'dns-packet';
import type { Clock } from '../../runtime/clock.ts';
import { SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import { isSameName } from './dns-message.ts';
import { type FoundService, REPEAT_MS, recordsOf, servicesIn } from './service-discovery.ts';

/** Records and questions that are remembered. Anybody in the network can send any number. */
const MAX_REMEMBERED = 200;
/** Questions that one reply can cause. */
const MAX_QUESTIONS = 8;

type WholeService = Required<FoundService>;

/**
 * Puts services together from the records of several replies, and asks for those that are missing. A service's own
 * reply has all of them. But Avahi, as a reflector, answers from its cache with only the record that was asked for.
 */
export class ServiceResolver {
  readonly #type: string;
  readonly #clock: Clock;
  readonly #ask: (query: Uint8Array) => void;
  readonly #records = new RecentMap<string, { readonly from: string; readonly record: Answer }>(MAX_REMEMBERED);
  readonly #askedAtMs = new RecentMap<string, number>(MAX_REMEMBERED);

  /** @param type for example `_http._tcp` */
  constructor(type: string, ask: (query: Uint8Array) => void, clock: Clock = SYSTEM_CLOCK) {
    this.#clock = clock;
    this.#type = type;
    this.#ask = ask;
  }

  /** Returns the services that the datagram describes, alone or with the earlier ones of its sender. */
  receive(datagram: Uint8Array, from: string): WholeService[] {
    const heard = recordsOf(datagram);
    // Two services of one machine may have the same name, so their records must not be mixed without need.
    const whole = this.#wholeIn(heard);
    if (whole.length > 0) return whole;
    const earlier = this.#recordsFrom(from);
    const targets = [...earlier, ...heard].flatMap((each) =>
      each.type === 'SRV' && this.#isOurs(each) ? each.data.target : [],
    );
    const news = heard.filter((each) => this.#isOurs(each) || targets.some((name) => isSameName(name, each.name)));
    if (news.length === 0) return [];
    for (const record of news) {
      // One name may have several instances, and an instance several targets. Of other records, the latest counts.
      const which = record.type === 'PTR' || record.type === 'SRV' ? record.data : '';
      this.#records.set(JSON.stringify([from, record.name, record.type, which]), { from, record });
    }
    const records = this.#recordsFrom(from);
    const questions = missingIn(records)
      .filter((each) => this.#isDue(each))
      .slice(0, MAX_QUESTIONS);
    for (const { name, type } of questions) this.#askedAtMs.set(`${type} ${name}`, this.#clock.now());
    if (questions.length > 0) this.#ask(dns.encode({ type: 'query', questions }));
    return this.#wholeIn(records);
  }

  #wholeIn(records: readonly Answer[]): WholeService[] {
    const isWhole = (each: FoundService): each is WholeService => each.address !== undefined && each.text.length > 0;
    return servicesIn(records, this.#type).filter(isWhole);
  }

  #isOurs({ name }: Answer): boolean {
    return `.${name}`.endsWith(`.${this.#type}.local`);
  }

  #recordsFrom(sender: string): Answer[] {
    return [...this.#records.values()].flatMap(({ from, record }) => (from === sender ? record : []));
  }

  #isDue({ name, type }: Question): boolean {
    return this.#clock.now() - (this.#askedAtMs.get(`${type} ${name}`) ?? Number.NEGATIVE_INFINITY) >= REPEAT_MS;
  }
}

function missingIn(records: readonly Answer[]): Question[] {
  const has = (name: string, type: string) => records.some((each) => each.type === type && isSameName(each.name, name));
  return records.flatMap((record): Question[] => {
    if (record.type === 'PTR') {
      return (['SRV', 'TXT'] as const).flatMap((type) => (has(record.data, type) ? [] : { name: record.data, type }));
    }
    if (record.type !== 'SRV') return [];
    const name = record.data.target;
    const types = ['A', 'AAAA'] as const;
    return types.some((type) => has(name, type)) ? [] : types.map((type) => ({ name, type }));
  });
}
