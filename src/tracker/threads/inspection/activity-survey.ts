import type { LogClient } from '../../../cluster/engine/log-client.ts';
import type { MemberId, ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import { KIND_ACTIVITY_QUESTION, KIND_ACTIVITY_REPORT } from '../../base/messages/forward-messages.ts';
import type { Activity, MemberActivity } from './activity.ts';
import { decodeReport, encodeReport } from './activity-messages.ts';

/** How long a round waits for reports. All callers in this time share it, so many pages cause no more messages than one. */
export const ROUND_MS = 750;

type Members = Pick<ReplicatedLog, 'status' | 'send' | 'onMessage'>;

interface Round {
  readonly awaited: Set<MemberId>;
  readonly reports: MemberActivity[];
  readonly result: PromiseWithResolvers<MemberActivity[]>;
}

/** Collects the counters of all members for the picture of the cluster. Nothing is sent while no page asks. */
export class ActivitySurvey {
  readonly #log: Members;
  readonly #own: () => Activity;
  #round: Round | undefined;

  constructor(log: Members, own: () => Activity) {
    this.#log = log;
    this.#own = own;
    log.onMessage((from, message) => {
      if (message[0] === KIND_ACTIVITY_QUESTION) log.send(from, encodeReport(own()));
      else if (message[0] === KIND_ACTIVITY_REPORT) this.#take(from, decodeReport(message));
    });
  }

  /** Returns the activity of this instance, and of the members that answer within the round. */
  ask(): Promise<MemberActivity[]> {
    return (this.#round ?? this.#begin()).result.promise;
  }

  #begin(): Round {
    const { members, self } = this.#log.status;
    const living = members.filter(({ alive }) => alive).map(({ id }) => id);
    const round: Round = { awaited: new Set(living), reports: [], result: Promise.withResolvers() };
    this.#round = round;
    setTimeout(() => {
      this.#round = undefined;
      round.result.resolve(round.reports);
    }, ROUND_MS).unref();
    this.#take(self, this.#own());
    for (const id of round.awaited) this.#log.send(id, Uint8Array.of(KIND_ACTIVITY_QUESTION));
    return round;
  }

  #take(id: MemberId, activity: Activity | undefined): void {
    const round = this.#round;
    if (activity === undefined || !round?.awaited.delete(id)) return;
    round.reports.push({ id, ...activity });
    if (round.awaited.size === 0) round.result.resolve(round.reports);
  }
}

export function ownActivity(counters: Counters, { positions }: LogClient): Activity {
  return {
    multicastRequests: counters[COUNTER.multicastRequests],
    multicastReplies: counters[COUNTER.multicastReplies],
    prepareIndex: Number(positions.received),
    readyIndex: Number(positions.stored),
    commitIndex: Number(positions.committed),
  };
}
