import type { AddressFamily } from '../../../net/address.ts';
import type { AnnounceAnswer, AskTracker, Leave, Patience } from '../announcement.ts';
import type { ContentReport } from '../content-report.ts';
import { TrackerAccount } from './tracker-account.ts';
import type { TrackerUrl } from './tracker-address.ts';
import { TrackerError } from './tracker-error.ts';

/** Creates the function that announces to one address of a tracker. */
type WayTo = (url: TrackerUrl, family: AddressFamily, address: string) => AskTracker;

export interface TrackerWays {
  readonly wayTo: WayTo;
  /** As in `tracker-address.ts`. */
  readonly addressesOf: (host: string, signal: AbortSignal) => Promise<ReadonlyMap<AddressFamily, string>>;
  /** Returns why an address of the tracker must not be used; undefined allows it. By default, all are allowed. */
  readonly refusal?: ((url: TrackerUrl, address: string) => string | undefined) | undefined;
}

interface Contact {
  readonly account: TrackerAccount;
  /** Sends to the tracker's current address, which may change. */
  ask: AskTracker;
  address: string;
  underWay: { readonly answer: Promise<AnnounceAnswer>; readonly isCompleted: boolean } | undefined;
}

/**
 * Announces one content to one tracker, at one address per family. The tracker thus learns both addresses of this peer
 * and returns peers of both families (BEP 7). The first reply decides the result; peers from the other one are passed
 * on when it arrives.
 */
export class PlainTracker {
  readonly url: TrackerUrl;
  readonly #report: ContentReport;
  readonly #ways: TrackerWays;
  readonly #onAnswer: (answer: AnnounceAnswer, address: string) => void;
  readonly #contacts = new Map<AddressFamily, Contact>();

  /** @param onAnswer also gets the tracker address that replied */
  constructor(
    url: TrackerUrl,
    report: ContentReport,
    ways: TrackerWays,
    onAnswer: (answer: AnnounceAnswer, address: string) => void,
  ) {
    this.url = url;
    this.#report = report;
    this.#ways = ways;
    this.#onAnswer = onAnswer;
  }

  /** @throws {TrackerError} if no address replied; the most informative of the errors */
  async announce(patience: Patience, signal: AbortSignal): Promise<AnnounceAnswer> {
    return await firstWord((await this.#locate(signal)).map((contact) => this.#announceAt(contact, patience, signal)));
  }

  /** @throws {TrackerError} if the tracker may still list us */
  async stop(patience: Patience, leave: Leave): Promise<void> {
    const all = [...this.#contacts.values()].map(({ account }) => account.stop(patience, leave));
    // A failure at one address must not end the farewell at the other.
    await Promise.allSettled(all);
    await Promise.all(all);
  }

  #announceAt(contact: Contact, patience: Patience, signal: AbortSignal): Promise<AnnounceAnswer> {
    const { isCompleted } = this.#report.take();
    const { underWay } = contact;
    // An announce that is still in flight already says everything, unless the download was completed since.
    if (underWay?.isCompleted === isCompleted) return underWay.answer;
    const before = underWay?.answer.catch(() => {}) ?? Promise.resolve();
    const answer = before
      .then(() => contact.account.announce(patience, signal))
      .then((received) => {
        this.#onAnswer(received, contact.address);
        return received;
      })
      .finally(() => {
        if (contact.underWay?.answer === answer) contact.underWay = undefined;
      });
    contact.underWay = { answer, isCompleted };
    return answer;
  }

  async #locate(signal: AbortSignal): Promise<Contact[]> {
    return [...(await this.#addresses(signal))].map(([family, address]) => {
      const there = this.#contacts.get(family);
      if (there === undefined) return this.#add(family, address);
      if (there.address !== address) {
        there.address = address;
        there.ask = this.#ways.wayTo(this.url, family, address);
      }
      return there;
    });
  }

  /** Returns the allowed addresses. @throws {TrackerError} NOT_ALLOWED if there are none; also like `addressesOf` */
  async #addresses(signal: AbortSignal): Promise<ReadonlyMap<AddressFamily, string>> {
    const allowed = new Map(await this.#ways.addressesOf(this.url.host, signal));
    let refusal: string | undefined;
    for (const [family, address] of allowed) {
      const why = this.#ways.refusal?.(this.url, address);
      if (why === undefined) continue;
      refusal = why;
      allowed.delete(family);
    }
    if (allowed.size === 0 && refusal !== undefined) {
      throw new TrackerError('NOT_ALLOWED', `the tracker ${this.url.host} is not asked: ${refusal}`);
    }
    return allowed;
  }

  #add(family: AddressFamily, address: string): Contact {
    const contact: Contact = {
      account: new TrackerAccount(this.#report, (...asked) => contact.ask(...asked)),
      ask: this.#ways.wayTo(this.url, family, address),
      address,
      underWay: undefined,
    };
    this.#contacts.set(family, contact);
    return contact;
  }
}

/** Returns the first reply. A refusal ends the wait too. If neither arrives, throws the most informative error. */
function firstWord(asked: readonly Promise<AnnounceAnswer>[]): Promise<AnnounceAnswer> {
  return new Promise((resolve, reject) => {
    for (const each of asked) {
      each.then(resolve, (error: unknown) => {
        if (error instanceof TrackerError && error.code === 'REFUSED') reject(error);
      });
    }
    Promise.any(asked).catch(({ errors }: AggregateError) => reject(likeliest(errors)));
  });
}

function likeliest(errors: readonly unknown[]): unknown {
  const rank = (error: unknown) => (error instanceof TrackerError ? LIKELIEST.indexOf(error.code) : -1);
  return errors.toSorted((a, b) => rank(a) - rank(b))[0];
}

/** Errors from the tracker itself say more than network errors of one address. Our own errors come before both. */
const LIKELIEST: readonly string[] = ['STOPPED', 'MALFORMED_REPLY', 'NO_ANSWER', 'UNREACHABLE'];
