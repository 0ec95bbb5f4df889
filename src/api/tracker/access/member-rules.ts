// The rules of access belong to the cluster. Each instance tells the others what its options say, and an instance without such options
// follows the others.

import type { ClusterStatus } from '../../../cluster/replicated-log.ts';
import { isNetwork } from '../../../net/proxies/network-list.ts';
import { LOCAL_VIEWERS } from '../../../tracker/base/configuration.ts';
import { digestOf } from '../../access/tokens.ts';
import type { AccessConflict } from '../../cluster-schemas.ts';

/** What an instance's options say about its API. All of it can change while it runs. */
export interface AccessSettings {
  /** Allows everything. */
  readonly adminToken?: string | undefined;
  /** Addresses and networks (CIDR) that may read, or LOCAL_VIEWERS. They replace the default, even if there are none. */
  readonly viewers?: readonly string[] | undefined;
  /** Allows reading from anywhere, and replaces the default too. */
  readonly viewerToken?: string | undefined;
  /** Host names that browsers may use in addition to those of this machine. */
  readonly allowHosts?: readonly string[] | undefined;
}

/** Who may read. */
export interface ReadingRule {
  readonly viewers: readonly string[];
  readonly token?: string | undefined;
}

/** What an instance tells the other members. Each token is a digest. */
export interface MemberRules {
  /** The token that the instance made for its operator. */
  readonly operator: string;
  /** Only if its options have an admin token. */
  readonly admin?: string | undefined;
  /** Only if its options say who may read. */
  readonly reading?: ReadingRule | undefined;
  /**
   * Whether the default viewers are shut out; undefined until a new instance knows. It outlasts the option that caused it, so that
   * neither a forgotten option nor a replaced machine opens the cluster. Whatever an option *allows* ends with the option.
   */
  readonly isClosed?: boolean | undefined;
  readonly isPrivate: boolean;
}

/** The rules that an instance applies. */
export interface RulesInForce {
  /** Digests of the tokens that instances made. They cannot be guessed. */
  readonly operators: readonly string[];
  readonly admin: string | undefined;
  /** At least one. A caller must satisfy them all. */
  readonly readings: readonly ReadingRule[];
  /** Why the default viewers are shut out, if they are. */
  readonly closedBy: 'options' | 'earlier-options' | 'private' | 'joining' | undefined;
  /** The next `MemberRules.isClosed`. */
  readonly isClosed: boolean | undefined;
}

/** Returns the part of an instance's rules that its options decide. */
export function declaredRules(settings: AccessSettings): Pick<MemberRules, 'admin' | 'reading'> {
  const { adminToken, viewers, viewerToken } = settings;
  const admin = adminToken === undefined ? undefined : digestOf(adminToken);
  if (viewers === undefined && viewerToken === undefined) return { admin, reading: undefined };
  const token = viewerToken === undefined ? undefined : digestOf(viewerToken);
  return { admin, reading: { viewers: [...new Set(viewers)].sort(), token } };
}

/** Returns undefined if there are no rules that this release understands. It runs before the library of the schemas is loaded. */
export function parseRules(text: string | undefined): MemberRules | undefined {
  if (text === undefined) return undefined;
  try {
    const rules: MemberRules = JSON.parse(text);
    const viewers = rules.reading === undefined ? [] : rules.reading.viewers;
    const areViewers = viewers.every((each) => typeof each === 'string' && (each === LOCAL_VIEWERS || isNetwork(each)));
    return typeof rules.operator === 'string' && areViewers ? rules : undefined;
  } catch {
    return undefined;
  }
}

/** Combines the rules of this instance with those of the other members, living or dead. */
export function rulesInForce(
  own: MemberRules,
  { self, master, members }: Pick<ClusterStatus, 'self' | 'master' | 'members'>,
): RulesInForce {
  const others = members.filter(({ id }) => id !== self);
  const told = others.flatMap(({ rules }) => parseRules(rules) ?? []);
  const all = [own, ...told];
  const operators = all.map(({ operator }) => operator);
  const admins = new Set(told.flatMap(({ admin }) => admin ?? []));
  const admin = own.admin ?? (admins.size === 1 ? [...admins][0] : undefined);

  // An instance may hear that the cluster is private long before it has the data. The word of the dead counts
  // only without a master, because it may be outdated.
  const hasMaster = members.some(({ id, alive }) => alive && id === master);
  const witnesses = hasMaster ? others.filter(({ alive }) => alive) : others;
  const isPrivate = own.isPrivate || witnesses.some(({ rules }) => parseRules(rules)?.isPrivate);

  const declared = own.reading ? [own.reading] : told.flatMap(({ reading }) => reading ?? []);
  if (declared.length > 0) {
    const isClosed = declared.some(({ viewers }) => !viewers.includes(LOCAL_VIEWERS));
    const closedBy = isClosed ? 'options' : reasonToClose(isPrivate, false);
    return { operators, admin, readings: isPrivate ? declared.map(withoutLocal) : declared, closedBy, isClosed };
  }

  const hasJoined = members.some(({ voter }) => voter);
  const hasHeardAll = hasJoined && told.length === others.length;
  const isKnown = hasHeardAll || all.some(({ isClosed }) => isClosed !== undefined);
  const isClosed = isKnown ? all.some((rules) => rules.isClosed) : undefined;
  const closedBy = reasonToClose(isPrivate, isClosed);
  const viewers = closedBy === undefined ? [LOCAL_VIEWERS] : [];
  return { operators, admin, readings: [{ viewers }], closedBy, isClosed };
}

/** A private tracker has no default viewers, even if an option from its open days asks for them. */
function withoutLocal(rule: ReadingRule): ReadingRule {
  return { ...rule, viewers: rule.viewers.filter((each) => each !== LOCAL_VIEWERS) };
}

function reasonToClose(isPrivate: boolean, isClosed: boolean | undefined): RulesInForce['closedBy'] {
  if (isPrivate) return 'private';
  if (isClosed === undefined) return 'joining';
  return isClosed ? 'earlier-options' : undefined;
}

/** Returns where the members' rules differ, without revealing the rules. */
export function accessConflicts({ members }: Pick<ClusterStatus, 'members'>): AccessConflict[] {
  const conflicts: AccessConflict[] = [];
  for (const rule of ['reading', 'admin'] as const) {
    const declared = members.map(({ id, rules }) => ({ id, value: JSON.stringify(parseRules(rules)?.[rule]) }));
    const byValue = Map.groupBy(
      declared.filter(({ value }) => value !== undefined),
      ({ value }) => value,
    );
    const groups = Array.from(byValue.values(), (group) => group.map(({ id }) => id));
    if (groups.length > 1) conflicts.push({ rule, groups });
  }
  const silent = members.filter(({ alive, rules }) => alive && rules === undefined).map(({ id }) => id);
  if (silent.length > 0) conflicts.push({ rule: 'release', groups: [silent] });
  return conflicts;
}
