import type { ClusterStatus } from '../../../cluster/replicated-log.ts';
import { followedListOf } from '../../base/admission.ts';
import { ADMISSION_ALLOW } from '../../base/log/operations.ts';
import type { TrackerState } from '../../state/tracker-state.ts';

/**
 * Keeps an instance from serving every content while an allow-list is on its way into the log. An instance that follows the file waits
 * until it has seen the mode `allow`. In a cluster without peers and lists, the others do too.
 */
export class AllowListWait {
  readonly #state: TrackerState;
  readonly #report: (isWaiting: boolean) => void;
  #follower: 'self' | 'other' | undefined;
  #isOver = false;

  constructor(state: TrackerState, report: (isWaiting: boolean) => void) {
    this.#report = report;
    this.#state = state;
  }

  /** Call this whenever the members change. */
  follow({ members, self }: ClusterStatus): void {
    if (this.#isOver) return;
    const followers = members.filter(({ launch }) => followedListOf(launch)?.list === 'allow');
    this.#follower = undefined;
    if (followers.length > 0) this.#follower = followers.some(({ id }) => id === self) ? 'self' : 'other';
    this.update();
  }

  /** This instance has stored its file. Somebody may have changed the mode again before it was seen here. */
  end(): void {
    this.#isOver = true;
    this.update();
  }

  /** Call this whenever entries were applied. */
  update(): void {
    const { admission, table } = this.#state;
    this.#isOver ||= admission.mode === ADMISSION_ALLOW;
    const isNew = table.peers === 0 && admission.allow.size === 0;
    this.#state.awaitsAllowList = !this.#isOver && (this.#follower === 'self' || (this.#follower === 'other' && isNew));
    this.#report(this.#state.awaitsAllowList);
  }
}
