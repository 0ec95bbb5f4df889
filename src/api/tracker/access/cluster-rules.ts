import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readProfiles } from '../../../cluster/engine/profile-file.ts';
import { withoutZone } from '../../../net/address.ts';
import { LOCAL_VIEWERS } from '../../../tracker/base/configuration.ts';
import { CLOSED_MARK } from '../../../tracker/db-manager/backup/closed-mark.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { digestOf } from '../../access/tokens.ts';
import {
  type AccessSettings,
  declaredRules,
  type MemberRules,
  parseRules,
  type RulesInForce,
  rulesInForce,
} from './member-rules.ts';

/**
 * Returns the rules that a starting instance tells the others, for `MemberSettings.rules`.
 * @param folder its data folder, which remembers whether the cluster was closed
 */
export function startingRules(settings: AccessSettings, operatorToken: string, folder: string): string {
  const { isClosed, isPrivate = false } = rememberedRules(folder);
  const operator = digestOf(operatorToken);
  return JSON.stringify({ operator, ...declaredRules(settings), isClosed, isPrivate } satisfies MemberRules);
}

function rememberedRules(folder: string): Partial<MemberRules> {
  const last = readProfiles(folder)?.at(0);
  if (last === undefined) return existsSync(join(folder, CLOSED_MARK)) ? { isClosed: true } : {};
  // A member that is upgraded has no rules yet. Only its own options have closed it.
  if (last.rules === undefined) return { isClosed: false };
  return parseRules(last.rules) ?? {};
}

/** Keeps the rules of an instance and of the other members in step, from its start to its end. */
export class ClusterRules {
  readonly #tracker: Tracker;
  readonly #listeners = new Set<() => void>();
  readonly #unlisten: () => void;
  #own: MemberRules;
  #allowHosts: readonly string[] = [];
  #inForce: RulesInForce | undefined;
  /** What the tracker was last told. */
  #shared = '';
  #namers: readonly string[] = [];

  /** @param tracker was started with `startingRules` */
  constructor(tracker: Tracker, settings: AccessSettings) {
    this.#tracker = tracker;
    this.#own = parseRules(tracker.settings.member.rules)!;
    this.#unlisten = tracker.onStatus(() => this.#update());
    this.change(settings);
  }

  /** Returns the same object until the rules change. */
  get inForce(): RulesInForce {
    // A query may reveal that the tracker is private before any status does.
    if (this.#tracker.isPrivate !== this.#own.isPrivate) this.#update();
    return this.#inForce!;
  }

  get allowHosts(): readonly string[] {
    return this.#allowHosts;
  }

  /** Whether the default viewers are shut out, although no option of any member says so. */
  get staysClosed(): boolean {
    return this.inForce.closedBy === 'earlier-options';
  }

  change(settings: AccessSettings): void {
    this.#own = { ...this.#own, ...declaredRules(settings) };
    this.#allowHosts = settings.allowHosts ?? [];
    this.#inForce = undefined;
    this.#update();
  }

  /** Calls the listener after each change of the rules or the host names. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  close(): void {
    this.#unlisten();
  }

  #update(): void {
    const tracker = this.#tracker;
    const status = tracker.status();
    const { isPrivate } = tracker;
    const next = rulesInForce({ ...this.#own, isPrivate }, status);
    this.#own = { ...this.#own, isClosed: next.isClosed, isPrivate };

    const text = JSON.stringify(this.#own);
    if (text !== this.#shared) tracker.shareRules(text);
    this.#shared = text;

    const viewers = next.readings.flatMap(({ viewers }) => viewers).filter((each) => each !== LOCAL_VIEWERS);
    const machines = status.members.map(({ address }) => withoutZone(address)).filter((address) => isIP(address));
    const namers = [...viewers, ...machines];
    if (!isDeepStrictEqual(namers, this.#namers)) tracker.allowNames(namers);
    this.#namers = namers;

    if (isDeepStrictEqual(next, this.#inForce)) return;
    this.#inForce = next;
    for (const listener of this.#listeners) listener();
  }
}
