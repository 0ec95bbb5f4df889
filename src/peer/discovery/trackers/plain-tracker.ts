import type { AddressFamily } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import {
  type AnnounceAnswer,
  type AnnounceFields,
  type AnnounceResult,
  type Leave,
  type RetryPolicy,
  resultOf,
} from '../announcement.ts';
import type { ContentReport } from '../content-report.ts';
import { withoutPasskeys } from './masked-url.ts';
import type { AnswerFrom, NamedTracker, TrackerAccess } from './tracker-access.ts';
import { TrackerAccount } from './tracker-account.ts';
import type { HostAddress, TrackerUrl } from './tracker-address.ts';
import { likeliest, TrackerError } from './tracker-error.ts';

/** What the trackers of one content share. */
export interface TrackerOwner {
  readonly report: ContentReport;
  readonly access: Pick<TrackerAccess, 'locate' | 'announce'>;
  readonly clock: Clock;
  /** True if the user typed the URLs. */
  readonly areTyped: boolean;
  /** Is called for each reply to an announce, except `stopped`. */
  answered(tracker: PlainTracker, reply: AnswerFrom): void;
}

/** The tracker, as it is reached by one IP version. */
interface Contact {
  readonly family: AddressFamily;
  readonly account: TrackerAccount<AnswerFrom>;
  /** Of the latest look-up. */
  addresses: readonly HostAddress[];
  underWay: { readonly answer: Promise<AnnounceAnswer>; readonly stage: string } | undefined;
}

/**
 * Announces one content to one tracker, once per IP version. The tracker thus learns both addresses of this peer and
 * returns peers of both families (BEP 7). The first reply decides the result; peers from the other one are passed on
 * when it arrives. Its errors and warnings contain no passkey.
 */
export class PlainTracker implements NamedTracker {
  readonly url: TrackerUrl;
  /** Of the last announce that has ended. */
  result: AnnounceResult | undefined;
  readonly #owner: TrackerOwner;
  #contacts: readonly Contact[] = [];
  #asking = 0;
  /** The tracker wants it back in later announces. */
  #trackerId: Uint8Array | undefined;

  constructor(url: TrackerUrl, owner: TrackerOwner) {
    this.url = url;
    this.#owner = owner;
  }

  get isTyped(): boolean {
    return this.#owner.areTyped;
  }

  get isAsking(): boolean {
    return this.#asking > 0;
  }

  /** @throws {TrackerError} if no address replied; the most informative of the errors */
  async announce(retries: RetryPolicy, signal: AbortSignal): Promise<AnnounceAnswer> {
    const { access, clock } = this.#owner;
    this.#asking++;
    try {
      const families = Map.groupBy(await access.locate(this, signal), ({ family }) => family);
      const contacts = Array.from(families, ([family, addresses]) => this.#contactAt(family, addresses));
      const answer = await firstWord(contacts.map((contact) => this.#announceAt(contact, retries, signal)));
      const warning = answer.warning && withoutPasskeys(answer.warning, this.url.href);
      this.result = resultOf({ ...answer, warning }, clock.unixMs());
      return { ...answer, warning };
    } catch (error) {
      if (!(error instanceof TrackerError) || signal.aborted) throw error;
      const { code, retryAfterMs } = error;
      const message = withoutPasskeys(error.message, this.url.href);
      this.result = { unixMs: clock.unixMs(), failure: message };
      throw message === error.message ? error : new TrackerError(code, message, { retryAfterMs });
    } finally {
      this.#asking--;
    }
  }

  /** @throws {TrackerError} if the tracker may still list us */
  async stop(retries: RetryPolicy, leave: Leave): Promise<void> {
    const all = this.#contacts.map(({ account }) => account.stop(retries, leave));
    // A failure in one family must not end the farewell in the other.
    await Promise.allSettled(all);
    await Promise.all(all);
  }

  #announceAt(contact: Contact, retries: RetryPolicy, signal: AbortSignal): Promise<AnnounceAnswer> {
    const { isCompleted, isSizeKnown } = this.#owner.report.take();
    const stage = `${isCompleted} ${isSizeKnown}`;
    const { underWay } = contact;
    // An announce that is still in flight already says everything, unless the size became known or the download ended since.
    if (underWay?.stage === stage) return underWay.answer;
    const before = underWay?.answer.catch(() => {}) ?? Promise.resolve();
    const answer = before
      .then(() => contact.account.announce(retries, signal))
      .then((reply) => {
        this.#trackerId = reply.answer.trackerId ?? this.#trackerId;
        this.#owner.answered(this, reply);
        return reply.answer;
      })
      .finally(() => {
        if (contact.underWay?.answer === answer) contact.underWay = undefined;
      });
    contact.underWay = { answer, stage };
    return answer;
  }

  #contactAt(family: AddressFamily, addresses: readonly HostAddress[]): Contact {
    const contact = this.#contacts.find((each) => each.family === family) ?? this.#add(family);
    contact.addresses = addresses;
    return contact;
  }

  #add(family: AddressFamily): Contact {
    const ask = (fields: AnnounceFields, retries: RetryPolicy, signal: AbortSignal) => {
      const withId = this.#trackerId ? { ...fields, trackerId: this.#trackerId } : fields;
      return this.#owner.access.announce(this, contact.addresses, withId, retries, signal);
    };
    const account = new TrackerAccount(this.#owner.report, ask);
    const contact: Contact = { family, account, addresses: [], underWay: undefined };
    this.#contacts = this.#contacts.concat(contact);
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
