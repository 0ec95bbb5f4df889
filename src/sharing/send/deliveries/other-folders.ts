// What one run does about machines that have its name from another folder of this sender. It proves the keys that they
// ask about, and so learns which folder it replaces on each.

import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { MAX_MACHINES } from '../../machines/machine-ids.ts';
import type { DeliveredName } from '../../versions/signing/delivered-paths.ts';
import { continuedBy, type Holder, lineageOf } from '../../versions/signing/migrations/lineages.ts';
import type { PathKeys } from '../../versions/signing/path-keys.ts';
import { answerTo, askedKeys } from '../key-question.ts';
import type { Report } from '../offer-messages.ts';
import { type DeliveredVersion, nameOf } from './delivered-version.ts';

export class OtherFolders {
  readonly #keys: PathKeys;
  readonly #scope: Scope;
  readonly #signed: DeliveredVersion;
  readonly #name: DeliveredName;
  readonly #isExact: boolean;
  /** The paths whose files the machines have under the proven keys. */
  readonly #sources = new Map<string, string>();
  /** The machines whose further reports cost no disk access. */
  readonly #released = new RecentMap<string, true>(MAX_MACHINES);

  constructor(keys: PathKeys, signed: DeliveredVersion, isExact: boolean, scope: Scope) {
    this.#keys = keys;
    this.#scope = scope;
    this.#signed = signed;
    this.#name = nameOf(signed);
    this.#isExact = isExact;
  }

  /** See `Offer`. */
  get sequence(): number | undefined {
    const { sequence, hasLineage } = this.#signed;
    return this.#isExact || hasLineage ? sequence : undefined;
  }

  /** @param report has a question */
  async answer(report: Report): Promise<Uint8Array> {
    const { deliveredPaths, lineages } = this.#keys;
    const { audience } = this.#name;
    const [noted, stored] = await Promise.all([deliveredPaths.keysOf(this.#name), lineages.of(this.#name)]);
    const held = lineageOf(holderOf(report), continuedBy(stored, this.#signed.origin, this.#isExact));
    const origins = new Map(stored.map(({ origin }) => [this.#keys.publicKeyOf(origin, audience), origin]));
    const owned = [];
    for (const key of askedKeys(report.question!, [...new Set([...noted, ...origins.keys()])])) {
      const path = origins.get(key) ?? (await deliveredPaths.pathOf(this.#name, key));
      const isContinued = path === held?.origin;
      if (path === undefined || !(this.#isExact || isContinued)) continue;
      this.#sources.set(key, isContinued ? held!.source : path);
      owned.push({ signer: this.#keys.keyLike(path, audience, key), isContinued });
    }
    return answerTo(report.question!, this.#signed.version.key, owned);
  }

  /** Takes note of a report, and adds which folder the machine replaces. */
  note(report: Report): Report {
    this.#leaveLineage(report);
    const source = report.replacedKey && this.#sources.get(Buffer.from(report.replacedKey).toString('hex'));
    return source === undefined || source === this.#signed.origin ? report : { ...report, replacedSource: source };
  }

  /** A machine that has this delivery under its own name has this folder's key too. */
  #leaveLineage(report: Report): void {
    const holder = holderOf(report);
    // If the files were equal, it has replaced nothing, and still has the key of its lineage.
    const keepsKey = this.#signed.hasLineage && !report.replacedKey;
    if (report.state !== 'done' || report.isBeside || keepsKey || this.#released.has(holder.machine)) return;
    this.#released.set(holder.machine, true);
    this.#scope.spawn(() => this.#keys.lineages.release(this.#name, holder));
  }
}

function holderOf({ machine, name }: Report): Holder {
  return { machine: Buffer.from(machine).toString('hex'), name };
}
