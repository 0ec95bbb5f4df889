import { join } from 'node:path';
import { INFO_HASH_DIGITS, parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { Scope } from '../../runtime/scope.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { ContentOffers, ContentOffersOptions } from '../sending/content-offers.ts';
import type { PrivateSenderOptions } from '../sending/private/private-sender.ts';
import type { Recipients } from '../sending/recipients.ts';
import type { DeliveryStatus } from './delivery.ts';
import type { Peer } from './peer.ts';
import type { MachineStatus, NearbyMachine } from './peer-control.ts';
import { closedError, PeerError, unknownContent } from './peer-error.ts';

const SEEN_FILE = 'machines.json';

export interface SentOffersOptions extends Pick<ContentOffersOptions, 'key'> {
  /** The folder for the data of all peers of the user, where the machines that were seen are remembered. */
  readonly userFolder?: string | undefined;
}

/**
 * The contents that this peer offers to other machines. The sockets open with the first offer, which most peers never
 * make.
 */
export class SentOffers {
  /** See `DeliverySource`. */
  readonly settled = new Emitter();
  readonly #peer: Peer;
  readonly #scope: Scope;
  readonly #options: SentOffersOptions;
  #offers: Promise<ContentOffers> | undefined;
  /** By sha1. For an offer to follow, that is the beginning of the publisher's key. */
  readonly #sent = new Map<string, { readonly to: readonly string[]; readonly recipients: Recipients }>();
  /** The latest content of each offer to follow, by the same key. */
  readonly #watched = new Map<string, PeerContent>();

  constructor(peer: Peer, options: SentOffersOptions) {
    this.#peer = peer;
    this.#scope = peer.scope.child();
    this.#options = options;
  }

  /** Looks for machines while a content is still being hashed, so that its delivery can end sooner. */
  prepare(): void {
    // The offer tries again, and reports the failure.
    const failed = (error: unknown) => this.#scope.logger.debug(`cannot look for machines yet: ${error}`);
    this.#scope.spawn(() => this.#opened().then((offers) => offers.search(), failed));
  }

  /**
   * Offers a content. If it is offered already, that is a new offer: the machines check it again, and ask again.
   * A sent content is offered privately, and the machines of its earlier offer get nothing more unless this one
   * includes them.
   * @throws {PeerError} NOT_COMPLETE, PRIVATE, CLOSED; NOT_FOUND if it is removed meanwhile
   */
  async offer(
    content: PeerContent,
    to: readonly string[],
    choices: Pick<PrivateSenderOptions, 'confirm' | 'mirror'> = {},
  ): Promise<void> {
    const { infoHash, sha1, name = sha1, download, isPrivate, sent } = content;
    if (!download?.have.isFull) throw new PeerError('NOT_COMPLETE', 'only a complete content can be sent');
    if (isPrivate && !sent) throw new PeerError('PRIVATE', 'peers of a private torrent meet only at its trackers');
    const { PrivateSender } = sent ? await import('../sending/private/private-sender.ts') : {};
    const offers = await this.#opened();
    if (!this.#peer.contents.get(sha1)) throw unknownContent(sha1);
    const { key } = this.#options;
    const carrier = PrivateSender && new PrivateSender({ peer: this.#peer, key, content, to, ...choices });
    // Receivers compare it with the torrent, so it includes pad files.
    const { size } = download.info;
    const expect = (receivers: number) => content.download?.connections.expect(receivers);
    this.#sent.set(sha1, { to, recipients: offers.offer({ infoHash, name, size, expect }, to, carrier) });
  }

  /** Asks machines to follow a content for as long as it is watched. @throws {PeerError} BAD_REQUEST, CLOSED */
  async offerToFollow(content: PeerContent, to: readonly string[]): Promise<void> {
    const offers = await this.#opened();
    const id = this.#watchedAs(content.sha1);
    if (id === undefined)
      throw new PeerError('BAD_REQUEST', 'machines can only be asked to follow what is watched here');
    this.#watched.set(id, content);
    const latest = () => {
      const { size = 0, download, encodedVersion } = this.#watched.get(id) ?? content;
      return { size: download?.info.size ?? size, follow: encodedVersion };
    };
    const offered = { infoHash: parseInfoHash(id), name: content.name!, size: latest().size, latest };
    this.#sent.set(id, { to, recipients: offers.offer(offered, to) });
    this.changed((await this.#peer.paths.shown(content.sha1))?.sha1 ?? content.sha1);
  }

  /** Call this when a content was added, changed or removed. */
  changed(sha1: string): void {
    const content = this.#peer.contents.get(sha1);
    if (!content) void this.#end(sha1);
    for (const [id, { sharedPath }] of this.#watched) {
      if (!this.#peer.paths.isWatched(sharedPath!)) void this.#end(id);
      else if (content?.version?.key.startsWith(id) && content.sharedPath === sharedPath)
        this.#watched.set(id, content);
    }
  }

  /** Returns whom a content is offered to, and how far the machines are; nobody if it is not offered. */
  status(sha1: string): DeliveryStatus & { to: string[] } {
    const { to = [], recipients } = this.#sent.get(this.#idOf(sha1)) ?? {};
    const machines = (recipients?.at(this.#scope.clock.now()) ?? []).map(({ host, reason, ...machine }) => ({
      ...machine,
      host: host ?? null,
      reason: reason ?? null,
    }));
    // A watched path recovers by itself, with its next version.
    const source = this.#idOf(sha1) === sha1 ? this.#peer.contents.get(sha1) : undefined;
    return {
      to: [...to],
      machines: source?.state === 'paused' ? withoutSource(machines, source.reason) : machines,
      ...(recipients?.isSearchComplete() && { isSearchComplete: true }),
    };
  }

  /**
   * Returns the machines that `all`, a label or a name includes, but that ignore the offer because their key differs.
   */
  leftOut(sha1: string): { id: string; name: string; host: string }[] {
    return (this.#sent.get(this.#idOf(sha1))?.recipients.leftOut ?? []).map(({ id, name, host }) => ({
      id,
      name,
      host,
    }));
  }

  /** See `PeerControl.machines`. */
  async machines(): Promise<NearbyMachine[]> {
    return await (await this.#opened()).machines();
  }

  /** Ends an offer. Machines that have begun to download continue. */
  async withdraw(sha1: string): Promise<void> {
    await Promise.all([sha1, this.#watchedAs(sha1) ?? sha1].map((id) => this.#end(id)));
  }

  close(): Promise<void> {
    return this.#scope.close(closedError());
  }

  async #end(id: string): Promise<void> {
    this.#watched.delete(id);
    if (this.#sent.delete(id)) (await this.#offers)?.withdraw(id);
  }

  #idOf(sha1: string): string {
    const id = this.#watchedAs(sha1);
    return id !== undefined && this.#sent.has(id) ? id : sha1;
  }

  /** Returns what stands for all versions of a watched content in an offer. */
  #watchedAs(sha1: string): string | undefined {
    const { role, key } = this.#peer.paths.statusOf(sha1) ?? {};
    return role === 'watch' ? key?.slice(0, INFO_HASH_DIGITS) : undefined;
  }

  async #opened(): Promise<ContentOffers> {
    this.#offers ??= this.#scope.run(() => this.#open());
    const offers = await this.#offers;
    this.#scope.signal.throwIfAborted();
    return offers;
  }

  async #open(): Promise<ContentOffers> {
    const { ContentOffers } = await import('../sending/content-offers.ts');
    const { key, userFolder } = this.#options;
    const peer = this.#peer;
    return await ContentOffers.open({
      scope: this.#scope,
      discovery: peer.discovery,
      key,
      port: peer.port,
      seenFile: userFolder && join(userFolder, SEEN_FILE),
      tracker: () => peer.discovery.cluster.tracker?.host,
      onSettled: () => this.settled.emit(),
      onStalled: (sha1, machine) => this.#connect(sha1, machine),
    }).catch((error) => {
      // The machine may have a network at the next attempt.
      this.#offers = undefined;
      throw error;
    });
  }

  /** Connects to a machine that cannot connect to this one. */
  #connect(sha1: string, machine: PeerEndpoint): void {
    const content = this.#watched.get(sha1) ?? this.#peer.contents.get(sha1);
    if (content?.download?.connections.isConnectedTo(machine) === false) content.addPeers([machine]);
  }
}

/**
 * Adds that this peer does not supply the content, which the machines cannot know.
 * @param problem undefined if the user has paused it
 */
function withoutSource(machines: readonly MachineStatus[], problem: string | undefined): MachineStatus[] {
  const reason = problem === undefined ? 'the sender has paused it' : `the sender cannot supply it: ${problem}`;
  const hasOtherSource = machines.some(({ state }) => state === 'done');
  return machines.map((machine) => {
    const { stall, ...rest } = machine;
    if (['done', 'declined', 'paused'].includes(machine.state)) return machine;
    if (problem !== undefined && !hasOtherSource) return { ...rest, state: 'paused', bytesPerSecond: 0, reason };
    if (!stall || machine.state !== 'downloading') return machine;
    return { ...rest, reason, stall: { ...stall, code: 'SENDER_STOPPED', message: reason } };
  });
}

/**
 * Forgets the machines that a target includes, so that they are no longer missed.
 * @returns their names
 * @throws the system's error
 */
export async function forgetMachines(userFolder: string, target: string): Promise<string[]> {
  return (await seenMachines(userFolder)).forget(target);
}

/** Returns the names and labels that `forgetMachines` takes. */
export async function rememberedNames(userFolder: string): Promise<string[]> {
  return (await seenMachines(userFolder)).names;
}

async function seenMachines(userFolder: string) {
  const { SeenMachines } = await import('../sending/seen-machines.ts');
  return new SeenMachines(join(userFolder, SEEN_FILE), '', Scope.root());
}
