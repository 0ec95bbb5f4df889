import type { LoggedContent } from '../../base/log/private-operations.ts';
import { textOfHex } from '../../base/log/reports.ts';
import { type ContentFactors, type Factors, NO_FACTORS } from '../../base/user-records.ts';
import type { ContentAdmission } from '../content-admission.ts';

export type ContentNotes = Pick<LoggedContent, 'sha1' | 'secondHash' | 'removalReason'>;

/** What the serve thread knows of a site's contents besides the allow-list. Info-hashes are texts with a character for each byte. */
export class SiteContents {
  readonly #admission: ContentAdmission;
  readonly #byHash = new Map<string, ContentNotes>();
  readonly #bySecondHash = new Map<string, string>();
  /** Only of contents whose factors are not both 1. */
  readonly #factors = new Map<string, Factors>();

  /** @param admission is told which info-hashes are removed */
  constructor(admission: ContentAdmission) {
    this.#admission = admission;
  }

  /** Returns the record of a content that has a second hash or is removed. */
  get(content: string): ContentNotes | undefined {
    return this.#byHash.get(content);
  }

  /** Returns the content that has this second hash. */
  ownerOf(infoHash: string): string | undefined {
    return this.#bySecondHash.size === 0 ? undefined : this.#bySecondHash.get(infoHash);
  }

  /** Returns null unless the content with this first or second hash is removed. */
  removalReasonOf(infoHash: string): string | null {
    return this.get(this.ownerOf(infoHash) ?? infoHash)?.removalReason ?? null;
  }

  factorsOf(content: string): Factors {
    return this.#factors.get(content) ?? NO_FACTORS;
  }

  put(record: ContentNotes): void {
    const content = textOfHex(record.sha1);
    const second = textOfHex(record.secondHash ?? '');
    const former = textOfHex(this.#byHash.get(content)?.secondHash ?? '');
    // The same change may have given the hash to another content.
    if (this.#bySecondHash.get(former) === content) this.#bySecondHash.delete(former);
    if (second !== '') this.#bySecondHash.set(second, content);
    if (record.secondHash === null && record.removalReason === null) this.#byHash.delete(content);
    else this.#byHash.set(content, record);
    for (const infoHash of [content, second, former]) {
      if (infoHash === '') continue;
      this.#admission.setRemoved(Buffer.from(infoHash, 'latin1'), this.removalReasonOf(infoHash) !== null);
    }
  }

  putFactors({ sha1, uploadFactor, downloadFactor }: ContentFactors): void {
    const content = textOfHex(sha1);
    if (uploadFactor === 1 && downloadFactor === 1) this.#factors.delete(content);
    else this.#factors.set(content, { uploadFactor, downloadFactor });
  }

  /** The caller clears the admission too. */
  clear(): void {
    this.#byHash.clear();
    this.#bySecondHash.clear();
    this.#factors.clear();
  }
}
