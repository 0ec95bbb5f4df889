import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import type { IncomingCode, UndecidedOffer } from '../../../sharing/items/service/peer-service.ts';
import { isIncomplete } from '../../../sharing/items/share/left-out.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { FollowingReporter } from '../follow/following-reporter.ts';
import { incomingLine, offerLine, replacedFiles } from '../send/offer-lines.ts';
import { keptReport } from '../view/kept-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { notCopiedLines } from '../view/not-copied-lines.ts';
import { StallReporter } from '../view/stall-reporter.ts';
import { takenReport } from '../view/taken-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';

/** Prints what the user of `swarmkeeper peer` must know without opening its pages. Nothing appears before `begin`. */
export class PeerReporter {
  readonly #output: Pick<TransferView, 'say' | 'hint' | 'warn'> = {
    say: (lines, json) => this.#later(() => (this.#json ? [printJson(json)] : lines.map((line) => printLine(line)))),
    hint: () => {},
    warn: (message) => this.#later(() => printError(`swarmkeeper: ${message}`)),
  };
  readonly following = new FollowingReporter(this.#output);
  readonly stalls = new StallReporter(this.#output);
  readonly #json: boolean;
  readonly #url = Promise.withResolvers<string>();

  constructor(json: boolean) {
    this.#json = json;
  }

  /** @param url of the pages */
  begin(url: string): void {
    this.#url.resolve(url);
  }

  codeWaits(incoming: IncomingCode): void {
    this.#print(() => incomingLine(incoming), { event: 'code', ...incoming });
  }

  offerWaits(offer: UndecidedOffer): void {
    this.#print((url) => offerLine(offer, url), { event: 'offer', ...offer });
  }

  wasTaken(content: ContentStatus): void {
    const report = content.taken?.isNew && takenReport(content);
    if (report) this.#print(() => `${report.line}.`, report.event);
  }

  hasArrived(content: ContentStatus): void {
    if (content.following) return;
    const { id, sha1, name, bytesDone: bytes, isManifestMissing, notCopied, lacks } = content;
    const path = pathOf(content);
    for (const { line, event } of content.update?.kept.map(keptReport) ?? []) this.#print(() => line, event);
    const replaced = content.update?.replaced;
    if (replaced) {
      const line = `${replacedFiles(replaced.files)} of ${path} ${replaced.files === 1 ? 'is' : 'are'} kept in ${replaced.folder}`;
      this.#print(() => line, { event: 'replaced', id, sha1, path, ...replaced });
    }
    const outcome = isIncomplete(content) ? 'has arrived, but is incomplete' : 'has arrived';
    const text = isManifestMissing ? `${missingManifest(path)}.` : `${path} (${formatBytes(bytes)}) ${outcome}.`;
    this.#print(() => text, { event: 'arrived', id, sha1, name, bytes, path, isManifestMissing, notCopied, lacks });
    if (!this.#json) for (const line of notCopiedLines(path, content)) this.#print(() => line, {});
  }

  #print(text: (url: string) => string, json: object): void {
    this.#later((url) => (this.#json ? printJson(json) : printLine(text(url))));
  }

  #later(print: (url: string) => unknown): void {
    void this.#url.promise.then(print);
  }
}
