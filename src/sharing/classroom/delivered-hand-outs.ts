// Joins the deliveries of a peer with the user's notes of hand-outs. A delivery belongs to the present hand-out of its path.

import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Peer } from '../items/peer.ts';
import { absentOf } from '../machines/machine-ids.ts';
import type { DeliveryLoop } from '../send/deliveries/delivery-loop.ts';
import type { DeliveryRecord } from '../send/deliveries/delivery-record.ts';
import type { HandOutCommand } from '../versions/signing/hand-outs.ts';
import type { GivenHandOut } from './hand-ins.ts';

export interface HandOutChoices extends Pick<HandOutCommand, 'again' | 'series'> {
  /** See `TorrentChoices`. */
  readonly answeredItem?: string | undefined;
}

export class DeliveredHandOuts {
  readonly #peer: Peer;
  readonly #loops: ReadonlyMap<string, DeliveryLoop>;
  readonly #receivingFolder: string | undefined;

  /** @param loops by the IDs of their records @param receivingFolder see `DeliveriesOptions` */
  constructor(peer: Peer, loops: ReadonlyMap<string, DeliveryLoop>, receivingFolder: string | undefined) {
    this.#peer = peer;
    this.#loops = loops;
    this.#receivingFolder = receivingFolder;
  }

  /**
   * Notes a command, and returns what its record needs. Call it before signing, which finds the key of a new class here.
   * @throws as `HandOuts.note`
   */
  async note(
    content: PeerContent,
    { to, mode }: DeliveryRecord,
    { again, series, answeredItem }: HandOutChoices,
  ): Promise<Pick<DeliveryRecord, 'answer' | 'isLaterClass'>> {
    const notes = this.#peer.keys?.handOuts;
    const path = this.#peer.paths.entries.of(content)?.path;
    if (!notes || path === undefined || mode === 'follow') return {};
    const answer = await this.#answerIn(content, answeredItem);
    await notes.note(path, { to, again, series, keepsEdits: mode === 'keep-edits', isAnswer: answer !== undefined });
    const isLaterClass = content.sent !== undefined && notes.seriesFor(path, undefined) !== '';
    return { answer, ...(isLaterClass && { isLaterClass }) };
  }

  /** Ends the hand-out of a content once its delivery has ended. @throws as `endDelivery` */
  async end(sha1: string, endDelivery: () => Promise<void>): Promise<void> {
    const path = this.#pathOf(sha1);
    await endDelivery();
    if (path !== undefined) await this.#peer.keys?.handOuts.end(path);
  }

  /** Returns undefined unless the content has a private delivery of its own. No answer can name a public one. */
  idOf(sha1: string): string | undefined {
    return this.#loops.get(sha1)?.source?.sent ? this.#ofPath(sha1).at(-1)?.id : undefined;
  }

  /** Returns all hand-outs of the paths that are being delivered, that a hand-in names, or that have one of these IDs. */
  all(ids: readonly string[] = []): GivenHandOut[] {
    const given = new Map<string, GivenHandOut>();
    for (const [sha1, { record, lines }] of this.#loops) {
      const ofPath = this.#ofPath(sha1);
      for (const each of ofPath) if (!given.has(each.id)) given.set(each.id, each);
      const present = given.get(ofPath.at(-1)?.id ?? '');
      if (!present) continue;
      // A path that is both shared and sent has two deliveries.
      const owed = [...absentOf(present.owed ?? [], [...lines.values()]), ...lines.values()];
      given.set(present.id, { ...present, owed, listedTo: [...(present.listedTo ?? []), ...record.to] });
    }
    for (const id of new Set([...this.#answeredIds, ...ids])) {
      const ofPath = given.has(id) ? [] : (this.#peer.keys?.handOuts.beside(id) ?? []);
      for (const each of ofPath) given.set(each.id, each);
    }
    return [...given.values()];
  }

  get #answeredIds(): string[] {
    const { contents, paths } = this.#peer;
    const receipts = contents.all.map((each) => paths.entries.of(each)?.saved?.receipts?.[each.sha1]);
    return receipts.flatMap((receipt) => receipt?.answerTo ?? []).map(({ handOut }) => handOut);
  }

  #pathOf(sha1: string): string | undefined {
    return this.#loops.has(sha1) ? this.#peer.paths.entries.withSha1(sha1)?.path : undefined;
  }

  #ofPath(sha1: string): GivenHandOut[] {
    const path = this.#pathOf(sha1);
    return path === undefined ? [] : (this.#peer.keys?.handOuts.of(path) ?? []);
  }

  async #answerIn(content: PeerContent, item: string | undefined): Promise<DeliveryRecord['answer']> {
    if (!content.sent || content.sharedPath === undefined || this.#receivingFolder === undefined) return undefined;
    const { answerIn } = await import('./answered-hand-out.ts');
    return await answerIn(content, this.#receivingFolder, this.#peer, item);
  }
}
