import type { PrivateChange } from '../../base/user-records.ts';
import type { PrivateReader } from './private-reader.ts';

export type PrivateQuestion = Exclude<keyof PrivateReader, 'close'>;

/**
 * How the rest of the process manages a private tracker. Works on any instance, as long as the cluster has a master.
 */
export interface PrivateApi {
  /**
   * Replicates the change and resolves once it is durable. Rejects with the codes of `ReplicatedLog.propose` and of
   * `PrivateChangeError`, or with ADMISSION_LIST_FULL.
   */
  change(change: PrivateChange): Promise<void>;
  /**
   * Calls a method of `PrivateReader`. The answer includes every announce and change that was acknowledged before,
   * unless the query has `stale`.
   * Rejects with the codes NOT_MASTER, TABLES_BEHIND and OLD_MEMBERS, or as the method throws.
   */
  ask<Question extends PrivateQuestion>(
    question: Question,
    ...parameters: Parameters<PrivateReader[Question]>
  ): Promise<ReturnType<PrivateReader[Question]>>;
}

/** Below level 4 these have no true answer. A master that supports only level 5 stays there as long as a dead member does. */
export const ABOUT_CLIENTS: ReadonlySet<PrivateQuestion> = new Set([
  'clientsOfUser',
  'clientsOfContent',
  'clientsFeed',
]);
