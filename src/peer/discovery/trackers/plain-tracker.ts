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
import { isRefusal, likeliest, TrackerError } from './tracker-error.ts';
import { withTimeout } from './with-timeout.ts';

/** The user sees a refusal after this time, even if the other IP version may still accept the announce. */
export const SHOW_REFUSAL_MS = 3_000;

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
  /** Defined if its last announce was refused: the time of `Clock.now` before which the tracker wants no other. */
  refusedUntilMs: number | undefined;
  underWay: { readonly answer: Promise<AnnounceAnswer>; readonly stage: string } | undefined;
}

/**
 * Announces one content to one tracker, once per IP version. The tracker thus learns both addresses of this peer and
 * returns peers of both families (BEP 7). Its errors and warnings contain no passkey.
 *
 * The announce succeeds as soon as one version is accepted; peers from the other one are passed on when they arrive.
 * Some trackers, such as UNIT3D, know a peer only by its ID, and refuse the later request as a duplicate. That refusal
 * often arrives first, because it needs no list of peers.
 */
export class PlainTracker implements NamedTracker {
  readonly url: TrackerUrl;
  /** Of the last announce that has ended, or that has been refused for `SHOW_REFUSAL_MS`. */
  result: AnnounceResult | undefined;
  readonly #owner: TrackerOwner;
  #contacts: readonly Contact[] = [];
  #acceptedLast: Contact | undefined;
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

  /** @throws {TrackerError} if no address accepted it; the most informative of the errors */
  async announce(retries: RetryPolicy, signal: AbortSignal): Promise<AnnounceAnswer> {
    const { access, clock } = this.#owner;
    this.#asking++;
    try {
      const families = Map.groupBy(await access.locate(this, signal), ({ family }) => family);
      const contacts = Array.from(families, ([family, addresses]) => this.#contactAt(family, addresses));
      const asked = this.#notResting(contacts).map((contact) => this.#announceAt(contact, retries, signal));
      const answer = await this.#firstAccepted(asked, signal);
      const warning = answer.warning && withoutPasskeys(answer.warning, this.url.href);
      this.result = resultOf({ ...answer, warning }, clock.unixMs());
      return { ...answer, warning };
    } catch (error) {
      if (!(error instanceof TrackerError) || signal.aborted) throw error;
      const { code, retryAfterMs } = error;
      const message = this.#recordFailure(error);
      throw message === error.message ? error : new TrackerError(code, message, { retryAfterMs });
    } finally {
      this.#asking--;
    }
  }

  /** @throws {TrackerError} if the tracker may still list us */
  async stop(retries: RetryPolicy, leave: Leave): Promise<void> {
    // A failure in one family must not end the farewell in the other.
    const all = await Promise.allSettled(this.#contacts.map(({ account }) => account.stop(retries, leave)));
    const isAccepted = all.some((each) => each.status === 'fulfilled' && each.value);
    for (const each of all) {
      if (each.status === 'rejected' && !(isAccepted && isRefusal(each.reason))) throw each.reason;
    }
  }

  /** Leaves out a version whose refusal asked for a pause. If all are refused, `TieredRound` has made the pause. */
  #notResting(contacts: readonly Contact[]): readonly Contact[] {
    const nowMs = this.#owner.clock.now();
    const due = contacts.filter(({ refusedUntilMs = 0 }) => refusedUntilMs <= nowMs);
    return due.length > 0 ? due : contacts;
  }

  /** @throws {TrackerError} the most informative error, once all have failed */
  async #firstAccepted(asked: readonly Promise<AnnounceAnswer>[], signal: AbortSignal): Promise<AnnounceAnswer> {
    if (asked.length === 1) return await asked[0];
    const outcome = Promise.any(asked).catch(({ errors }: AggregateError) => Promise.reject(likeliest(errors)));
    const refusal = await Promise.race([outcome.then(() => undefined), firstRefusal(asked)]);
    if (refusal && !(await withTimeout(this.#owner.clock, SHOW_REFUSAL_MS, signal, outcome))) {
      this.#recordFailure(refusal);
    }
    return await outcome;
  }

  /** @returns the message without passkeys */
  #recordFailure({ message }: TrackerError): string {
    const failure = withoutPasskeys(message, this.url.href);
    this.result = { unixMs: this.#owner.clock.unixMs(), failure };
    return failure;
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
      .then(
        (reply) => this.#accepted(contact, reply),
        (error: unknown) => this.#failed(contact, error),
      )
      .finally(() => {
        if (contact.underWay?.answer === answer) contact.underWay = undefined;
      });
    contact.underWay = { answer, stage };
    return answer;
  }

  #accepted(contact: Contact, reply: AnswerFrom): AnnounceAnswer {
    contact.refusedUntilMs = undefined;
    this.#acceptedLast = contact;
    this.#shareEvents();
    this.#trackerId = reply.answer.trackerId ?? this.#trackerId;
    this.#owner.answered(this, reply);
    return reply.answer;
  }

  #failed(contact: Contact, error: unknown): never {
    if (isRefusal(error)) {
      contact.refusedUntilMs = this.#owner.clock.now() + (error.retryAfterMs ?? 0);
      this.#shareEvents();
    }
    throw error;
  }

  /**
   * A refused version must not repeat an event that the other one has delivered. The tracker would count a second
   * `completed`, and take a second `started` for a new session whose upload begins at zero.
   */
  #shareEvents(): void {
    const accepted = this.#acceptedLast;
    if (!accepted) return;
    for (const { account, refusedUntilMs } of this.#contacts) {
      if (refusedUntilMs !== undefined) account.follow(accepted.account);
    }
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
    const contact: Contact = { family, account, addresses: [], refusedUntilMs: undefined, underWay: undefined };
    this.#contacts = this.#contacts.concat(contact);
    return contact;
  }
}

/** Stays pending if none is refused. */
function firstRefusal(asked: readonly Promise<AnnounceAnswer>[]): Promise<TrackerError> {
  return new Promise((resolve) => {
    for (const each of asked) each.catch((error: unknown) => isRefusal(error) && resolve(error));
  });
}
