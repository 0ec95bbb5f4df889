import type { OtherCluster } from '../replicated-log.ts';
import { foundedAtMs } from './cluster-uuid.ts';

/** An instance has started once its cluster has had a master for this long. Clusters in reach meet much sooner. */
export const STARTING_MS = 5_000;

export interface Surroundings {
  /** Whether a living member says that it is the master. One that gives way never says so. */
  readonly hasMaster: boolean;
  /** Whether this instance says so. */
  readonly isMaster: boolean;
  /** Whether another member is alive. */
  readonly hasCompany: boolean;
}

/**
 * Decides whether an instance has started with the data of a cluster that a restore has replaced. Such an instance neither answers
 * clients nor helps to elect a master, because the successor would lack every change that it accepts.
 *
 * A restore may also be a trial, so it never stops a cluster that runs: only a starting instance gives way, and it returns if the
 * other members keep a master without it. It does not return when the successor stops responding, which may only be a restart.
 */
export class Replacement {
  /** The cluster to which this instance gives way; undefined if there is none. */
  successor: OtherCluster | undefined;
  /** Once true, nothing changes any more. */
  hasStarted = false;
  readonly #startedAtUnixMs: number;
  #hadMaster = false;
  /**
   * Whether another member has been the master ever since this instance met the first one. Undefined until then. Its own mastership
   * proves nothing: with etcd, a starting instance can win it alone, or get it from one that gives way.
   */
  #rejoins: boolean | undefined;
  /** Since when there has been a master without a break. */
  #runsSince: number | undefined;

  constructor(startedAtUnixMs = Date.now()) {
    this.#startedAtUnixMs = startedAtUnixMs;
  }

  /** @param now milliseconds of a monotonic clock */
  look(other: OtherCluster | undefined, { hasMaster, isMaster, hasCompany }: Surroundings, now: number): void {
    if (this.hasStarted) return;
    const hasOtherMaster = hasMaster && !isMaster;
    if (hasCompany) this.#rejoins ??= hasOtherMaster;
    this.#rejoins &&= hasOtherMaster;
    if (this.#rejoins) this.successor = undefined;
    else if (other?.relation === 'successor' && this.#givesWayTo(other)) this.successor = other;
    this.#hadMaster ||= hasMaster;
    this.#runsSince = hasMaster ? (this.#runsSince ?? now) : undefined;
    if (this.#runsSince === undefined || now - this.#runsSince < STARTING_MS) return;
    this.hasStarted = true;
    this.successor = undefined;
  }

  /** The first master may be elected before the clusters meet. The time of the restore then tells which came first. */
  #givesWayTo({ clusterId }: OtherCluster): boolean {
    return !this.#hadMaster || foundedAtMs(clusterId!) < this.#startedAtUnixMs;
  }
}
