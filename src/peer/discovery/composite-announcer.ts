import type { Announcing, AnnouncingStatus } from './announcement.ts';
import { TrackerError } from './trackers/tracker-error.ts';

/** Combines several announcers of one content into one. */
export class CompositeAnnouncer implements Announcing {
  readonly #parts: readonly Announcing[];
  readonly #onStopped: () => void;

  constructor(parts: readonly Announcing[], onStopped = () => {}) {
    this.#parts = parts;
    this.#onStopped = onStopped;
  }

  /** The status of the announcer that is doing best, with the warning of any. */
  get status(): AnnouncingStatus {
    const all = this.#parts.map(({ status }) => status);
    const living = all.filter(({ state }) => state !== 'stopped');
    const best = living.find(({ failure }) => failure === undefined) ?? living[0] ?? all[0] ?? NOBODY_TO_ASK;
    return { ...best, warning: living.find(({ warning }) => warning)?.warning };
  }

  changed(): void {
    for (const part of this.#parts) part.changed();
  }

  morePeers(): void {
    for (const part of this.#parts) part.morePeers();
  }

  meetLeechers(connected: number): boolean {
    return this.#parts.map((part) => part.meetLeechers(connected)).includes(true);
  }

  async stop(withinMs?: number): Promise<boolean> {
    const told = await Promise.all(this.#parts.map((part) => part.stop(withinMs)));
    this.#onStopped();
    return told.every((each) => each);
  }
}

/** The status of a content without trackers. */
export const NOBODY_TO_ASK: AnnouncingStatus = {
  state: 'stopped',
  nextInMs: Number.POSITIVE_INFINITY,
  seeders: undefined,
  leechers: undefined,
  externalHost: undefined,
  warning: undefined,
  failure: new TrackerError('NO_TRACKER', 'the content names no tracker'),
};
