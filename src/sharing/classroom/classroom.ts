// Joins the deliveries of a peer with the user's notes of hand-outs. A delivery belongs to the present hand-out of its path.

import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { FollowerStatus } from '../base/peer-control.ts';
import { absentOf } from '../machines/machine-ids.ts';
import type { Deliveries, DeliveryObserver, HandOutChoices } from '../send/deliveries/deliveries.ts';
import type { DeliveryRecord } from '../send/deliveries/delivery-record.ts';
import type { SendingPeer } from '../send/sending-peer.ts';
import type { GivenHandOut, HandInFacts } from './hand-ins.ts';
import type { RoomDelivery } from './room.ts';

export class Classroom implements DeliveryObserver {
  readonly #peer: SendingPeer;
  readonly #deliveries: Deliveries;

  constructor(peer: SendingPeer, deliveries: Deliveries) {
    this.#peer = peer;
    this.#deliveries = deliveries;
    deliveries.observer = this;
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

  /** Returns what `roomOf` needs of a delivery, even of a withdrawn one. */
  inRoom(sha1: string, followers: readonly FollowerStatus[]): RoomDelivery | undefined {
    const deliveries = this.#deliveries;
    const loop = deliveries.loopOf(sha1);
    if (loop && loop.summary.mode !== 'follow') {
      // No answer can name a public delivery.
      const handOut = loop.source?.sent ? this.#ofPath(sha1).at(-1)?.id : undefined;
      return { recipients: loop.status().machines, lines: loop.lines, handOut };
    }
    const recipients = deliveries.absentFollowers(sha1, followers);
    return loop || recipients.length > 0 ? { recipients, lines: loop?.lines ?? new Map() } : undefined;
  }

  /**
   * Returns what `collectionsOf` needs. It asks no machine.
   * @param asked the ID of a hand-out that may have neither a delivery nor an answer
   */
  facts({ contents, offers }: Pick<HandInFacts, 'contents' | 'offers'>, asked?: string): HandInFacts {
    const ids = [asked, ...offers.map(({ answerTo }) => answerTo)].filter((id) => id !== undefined);
    return { machines: this.#deliveries.remembered(), contents, offers, handOuts: this.#handOuts(ids) };
  }

  /** Returns all hand-outs of the paths that are being delivered, that a hand-in names, or that have one of these IDs. */
  #handOuts(ids: readonly string[]): GivenHandOut[] {
    const given = new Map<string, GivenHandOut>();
    for (const [sha1, { record, lines }] of this.#deliveries.loops) {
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
    return this.#deliveries.loops.has(sha1) ? this.#peer.paths.entries.withSha1(sha1)?.path : undefined;
  }

  #ofPath(sha1: string): GivenHandOut[] {
    const path = this.#pathOf(sha1);
    return path === undefined ? [] : (this.#peer.keys?.handOuts.of(path) ?? []);
  }

  async #answerIn(content: PeerContent, item: string | undefined): Promise<DeliveryRecord['answer']> {
    const { receivingFolder } = this.#deliveries;
    if (!content.sent || content.sharedPath === undefined || receivingFolder === undefined) return undefined;
    const { answerIn } = await import('./answered-hand-out.ts');
    return await answerIn(content, receivingFolder, this.#peer, item);
  }
}
