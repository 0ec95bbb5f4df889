// What one run does about machines that have its name from another folder of this sender. It proves the keys that they
// ask about, and so learns which folder it replaces on each. `held-keys.ts` covers the machines that cannot ask.

import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { DeliveredName } from '../../content/signing/delivered-paths.ts';
import type { PathKeys } from '../../content/signing/path-keys.ts';
import { MAX_MACHINES } from '../../discovery/machine-ids.ts';
import { answerTo, askedKeys } from '../../sending/key-question.ts';
import type { KnownMachine } from '../../sending/machine-table.ts';
import type { Report } from '../../sending/offer-messages.ts';
import { type DeliveredVersion, nameOf } from './delivered-version.ts';
import { keyHeldBy } from './held-keys.ts';

export class OtherFolders {
  readonly #keys: PathKeys;
  readonly #scope: Scope;
  readonly #signed: DeliveredVersion;
  readonly #name: DeliveredName;
  readonly #isExact: boolean;
  /** The paths whose files the machines have under the proven keys. */
  readonly #sources = new Map<string, string>();
  /** The machines whose further reports cost no look at the disk. */
  readonly #noted = new RecentMap<string, true>(MAX_MACHINES);

  constructor(keys: PathKeys, signed: DeliveredVersion, isExact: boolean, scope: Scope) {
    this.#keys = keys;
    this.#scope = scope;
    this.#signed = signed;
    this.#name = nameOf(signed);
    this.#isExact = isExact;
  }

  /** See `Offer`. */
  get sequence(): number | undefined {
    const { sequence, heldKeys = [] } = this.#signed;
    return this.#isExact || heldKeys.length > 0 ? sequence : undefined;
  }

  versionFor(machine: KnownMachine | undefined): DeliveredVersion {
    const isOlder = machine?.contact && !machine.contact.hello.asksAboutKeys;
    const held = isOlder ? keyHeldBy(machine, this.#signed.heldKeys) : undefined;
    return held?.version ? { origin: held.origin, version: held.version } : this.#signed;
  }

  /** @param report has a question */
  async answer(report: Report): Promise<Uint8Array> {
    const { deliveredPaths, lineages } = this.#keys;
    const { audience } = this.#name;
    const held = keyHeldBy(holderOf(report), this.#signed.heldKeys);
    const [noted, former] = await Promise.all([deliveredPaths.keysOf(this.#name), lineages.of(this.#name)]);
    const lineageOf = new Map(former.map((each) => [this.#keys.publicKeyOf(each.origin, audience), each]));
    const owned = [];
    for (const key of askedKeys(report.question!, [...new Set([...noted, ...lineageOf.keys()])])) {
      const lineage = lineageOf.get(key);
      const path = lineage?.origin ?? (await deliveredPaths.pathOf(this.#name, key));
      const isContinued = path === held?.origin;
      if (path === undefined || !(this.#isExact || isContinued)) continue;
      this.#sources.set(key, isContinued ? held!.source : path);
      owned.push({ signer: this.#keys.keyLike(path, audience, key), isContinued });
    }
    return answerTo(report.question!, this.#signed.version.key, owned);
  }

  /** Takes note of a report, and adds which folder the machine replaces. */
  heard(report: Report, machine: KnownMachine | undefined): Report {
    this.#noteHolder(report, machine);
    const proven = report.replacedKey && this.#sources.get(Buffer.from(report.replacedKey).toString('hex'));
    const source =
      report.asksAboutKeys || report.isBeside ? proven : keyHeldBy(holderOf(report), this.#signed.heldKeys)?.source;
    return source === undefined || source === this.#signed.origin ? report : { ...report, replacedSource: source };
  }

  #noteHolder(report: Report, machine: KnownMachine | undefined): void {
    const { state, isBeside, isProgressing, asksAboutKeys, replacedKey } = report;
    const holder = holderOf(report);
    // Release 0.6.0 begins an update only under its own name. Earlier ones may yet save it beside.
    const hasBegun = this.#isExact && isProgressing && machine?.contact?.hello.version.startsWith('0.6.');
    const hasName = state === 'done' ? !isBeside : hasBegun;
    const keepsKey = asksAboutKeys && !replacedKey && keyHeldBy(holder, this.#signed.heldKeys);
    if (!hasName || keepsKey || this.#noted.has(holder.machine)) return;
    this.#noted.set(holder.machine, true);
    const holding = { origin: this.versionFor(machine).origin, source: this.#signed.origin, isExact: this.#isExact };
    this.#scope.spawn(() => this.#keys.lineages.noteHolder(this.#name, holder, asksAboutKeys ? undefined : holding));
  }
}

function holderOf({ machine, name }: Report): { machine: string; name: string } {
  return { machine: Buffer.from(machine).toString('hex'), name };
}
