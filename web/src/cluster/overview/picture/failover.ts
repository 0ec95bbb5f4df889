// A failover takes milliseconds, so nobody could follow it live. This file finds the last one in the events of an instance, and spreads
// its steps over enough time to read them. An instance records only what it saw itself, so a step that it missed is left out.

import type { TimelineEvent, TimelineKind } from '../../../../../src/api/event-schemas.ts';
import { formatLatency } from '../../../formatting/durations.ts';

const STAGES = ['lost', 'election', 'master', 'joined', 'promoted'] as const;
export type FailoverStage = (typeof STAGES)[number];

export interface FailoverStep {
  readonly stage: FailoverStage;
  /** Unix time in milliseconds, by the instance's clock. */
  readonly at: number;
  readonly member: { readonly id: string; readonly name: string };
  /** Continues a sentence that begins with the member's name. */
  readonly text: string;
}

type Failover = { lost: FailoverStep } & Partial<Record<FailoverStage, FailoverStep>>;

/** How long each step is shown before the next one. */
export const STEP_MS = 2_000;
/** An instance that joins later than this is no longer a part of the failover. */
const REPLACEMENT_MS = 10 * 60_000;

const LOSSES: Partial<Record<TimelineKind, string>> = {
  suspected: 'stopped responding',
  died: 'died',
  left: 'was stopped',
  'handed-over': 'handed over',
};

/**
 * Returns the steps of the last failover in their order, or none.
 * @param timeline newest first
 */
export function lastFailover(timeline: readonly TimelineEvent[]): FailoverStep[] {
  let master: FailoverStep['member'] | undefined;
  let masterTerm = 0;
  /** The last failover that has led to a master, and the one that has not yet. */
  let finished: Failover | undefined;
  let open: Failover | undefined;
  for (const event of timeline.toReversed()) {
    const { kind, member, at, term, ms } = event;
    if (member === null) continue;
    const loss = member.id === master?.id ? LOSSES[kind] : undefined;
    // A vote that was not needed may leave after the winner is known. It begins nothing.
    const isVote = (kind === 'vote' || kind === 'voted') && term > masterTerm;
    // Another slave may notice the loss first. The election is then the first sign of it.
    if (master && (loss || isVote || kind === 'master')) {
      open ??= { lost: { stage: 'lost', at, member: master, text: 'was the master' } };
    }
    if (open && loss) {
      open.lost = { ...open.lost, text: loss };
    } else if (open && isVote) {
      open.election = { stage: 'election', at, member, text: `asked for votes in term ${term}` };
    } else if (kind === 'master') {
      const text = ms === undefined ? 'took over' : `took over after ${formatLatency(ms)}`;
      finished = open && { ...open, master: { stage: 'master', at, member, text } };
      open = undefined;
      master = member;
      masterTerm = term;
    } else if (kind === 'returned' && member.id === master?.id && !open?.election) {
      // A false alarm.
      open = undefined;
    } else if (finished) {
      addAftermath(finished, event, member);
    }
  }
  const failover = open ?? finished;
  return STAGES.flatMap((stage) => failover?.[stage] ?? []);
}

/**
 * Returns the steps whose turn has come.
 * @param now by the instance's clock; it may be a second old
 */
export function stepsDue(steps: readonly FailoverStep[], now: number): readonly FailoverStep[] {
  const isClockSetBack = steps.some(({ at }) => at > now + STEP_MS);
  if (isClockSetBack) return steps;
  let shownAt = Number.NEGATIVE_INFINITY;
  for (const [index, { at }] of steps.entries()) {
    const earliest = shownAt + STEP_MS;
    if (earliest > Math.max(now, at)) return steps.slice(0, index);
    shownAt = Math.max(at, earliest);
  }
  return steps;
}

/** Adds what follows the election: late news of the old master, and its replacement. */
function addAftermath(failover: Failover, { kind, at }: TimelineEvent, member: FailoverStep['member']): void {
  const { lost, joined } = failover;
  const sinceMs = at - lost.at;
  if (sinceMs > REPLACEMENT_MS) return;
  if (kind === 'died' && member.id === lost.member.id && sinceMs < STEP_MS) {
    failover.lost = { ...lost, text: 'died' };
  } else if (kind === 'joined' && !failover.promoted) {
    failover.joined ??= { stage: 'joined', at, member, text: 'joined to copy the data' };
  } else if (kind === 'promoted' && (joined === undefined || joined.member.id === member.id)) {
    failover.promoted ??= { stage: 'promoted', at, member, text: 'has the data and got a vote' };
  }
}
