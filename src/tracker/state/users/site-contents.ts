import type { LoggedContent } from '../../base/log/private-operations.ts';
import { textOfHex } from '../../base/log/reports.ts';

export type ContentNotes = Pick<LoggedContent, 'sha1' | 'secondHash' | 'removalReason'>;

/** What the serve thread knows of a site's contents besides the allow-list. Info-hashes are texts with a character for each byte. */
export class SiteContents {
  readonly #byHash = new Map<string, ContentNotes>();
  readonly #bySecondHash = new Map<string, string>();

  /** Returns the record of a content that has a second hash or a reason for its removal. */
  get(content: string): ContentNotes | undefined {
    return this.#byHash.get(content);
  }

  /** Returns the content that has this second hash. */
  ownerOf(infoHash: string): string | undefined {
    return this.#bySecondHash.size === 0 ? undefined : this.#bySecondHash.get(infoHash);
  }

  put(record: ContentNotes): void {
    const content = textOfHex(record.sha1);
    const former = textOfHex(this.#byHash.get(content)?.secondHash ?? '');
    // The same change may have given the hash to another content.
    if (this.#bySecondHash.get(former) === content) this.#bySecondHash.delete(former);
    if (record.secondHash !== null) this.#bySecondHash.set(textOfHex(record.secondHash), content);
    if (record.secondHash === null && record.removalReason === null) this.#byHash.delete(content);
    else this.#byHash.set(content, record);
  }

  clear(): void {
    this.#byHash.clear();
    this.#bySecondHash.clear();
  }
}
