import type { FastifyRequest } from 'fastify';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { Audience } from '../../../tracker/base/audience.ts';
import { LOCAL_VIEWERS } from '../../../tracker/base/configuration.ts';
import type { AddressOf } from '../../access/client-address.ts';
import { HostNames } from '../../access/host-names.ts';
import { digestOf, tokenOf } from '../../access/tokens.ts';
import { WrongTries } from '../../access/wrong-tries.ts';
import { RIGHTS, type Rights } from '../../cluster-schemas.ts';
import type { ClusterRules } from './cluster-rules.ts';
import type { ReadingRule, RulesInForce } from './member-rules.ts';
import { type Origin, originOf } from './origin.ts';

export interface Caller {
  readonly rights: Rights;
  /** `blocked`: its source has sent too many wrong tokens, so this one was not checked. */
  readonly token: 'none' | 'right' | 'wrong' | 'blocked';
  readonly origin: Origin;
}

export interface CallersOptions {
  readonly rules: ClusterRules;
  /** An admin token that only this run of the instance accepts, for the commands of its user. */
  readonly runToken: string | undefined;
  readonly proxies: TrustedProxies;
  /** Returns the addresses on which the instance listens. */
  readonly clientHosts: () => readonly string[];
  /** Returns the address to which a wrong token counts. */
  readonly addressOf: AddressOf;
}

export function allows(rights: Rights, needed: Rights): boolean {
  return RIGHTS.indexOf(rights) >= RIGHTS.indexOf(needed);
}

/** Decides who sent a request: a stranger, a viewer or an administrator. */
export class Callers {
  readonly hosts: HostNames;
  readonly #options: CallersOptions;
  readonly #runToken: string | undefined;
  readonly #wrong = new WrongTries();
  readonly #audiences = new WeakMap<ReadingRule, Audience>();
  /** A wrong token must count only once per request. */
  readonly #known = new WeakMap<FastifyRequest, { readonly rules: RulesInForce; readonly caller: Caller }>();

  constructor(options: CallersOptions) {
    const { rules, runToken, clientHosts } = options;
    this.#options = options;
    this.#runToken = runToken === undefined ? undefined : digestOf(runToken);
    this.hosts = new HostNames(clientHosts, rules.allowHosts);
    rules.onChange(() => this.hosts.allow(rules.allowHosts));
  }

  /** Applies the rules that are in force now, also to a request that began earlier. */
  of(request: FastifyRequest): Caller {
    const rules = this.#options.rules.inForce;
    const known = this.#known.get(request);
    if (known?.rules === rules) return known.caller;
    const caller = this.#judge(request, rules);
    this.#known.set(request, { rules, caller });
    return caller;
  }

  #judge(request: FastifyRequest, rules: RulesInForce): Caller {
    const origin = originOf(request, this.#options.proxies, this.hosts);
    const presented = tokenOf(request);
    const byAddress = this.#readingRights(rules, origin);
    if (presented === undefined) return { rights: byAddress, token: 'none', origin };

    const digest = digestOf(presented);
    const administrator: Caller = { rights: 'administrator', token: 'right', origin };
    // Nobody can guess these, so the wrong tokens of others at the same address do not lock the operator out.
    if (digest === this.#runToken || rules.operators.includes(digest)) return administrator;
    const source = this.#options.addressOf(request);
    if (this.#wrong.isBlocked(source)) return { rights: byAddress, token: 'blocked', origin };
    if (digest === rules.admin) return administrator;
    if (rules.readings.every(({ token }) => token === digest)) {
      return { rights: 'named-viewer', token: 'right', origin };
    }
    this.#wrong.count(source, digest);
    return { rights: byAddress, token: 'wrong', origin };
  }

  #readingRights({ readings }: RulesInForce, origin: Origin): Rights {
    const granted = readings.map((rule) => this.#rightsUnder(rule, origin));
    return granted.reduce((least, rights) => (allows(rights, least) ? least : rights));
  }

  #rightsUnder(rule: ReadingRule, { address, isDirect }: Origin): Rights {
    const audience = this.#audienceOf(rule);
    if (address === undefined) return audience.isEverybody ? 'named-viewer' : 'stranger';
    if (audience.names(address)) return 'named-viewer';
    const isLocal = rule.viewers.includes(LOCAL_VIEWERS) && isDirect && audience.isLocal(address);
    return isLocal ? 'viewer' : 'stranger';
  }

  #audienceOf(rule: ReadingRule): Audience {
    const audience = this.#audiences.get(rule) ?? new Audience(rule.viewers.filter((each) => each !== LOCAL_VIEWERS));
    this.#audiences.set(rule, audience);
    return audience;
  }
}
