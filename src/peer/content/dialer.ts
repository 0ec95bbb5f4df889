import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { boundByDescriptors } from '../../net/descriptor-limit.ts';
import type { Scope } from '../../runtime/scope.ts';
import { failureReason } from '../base/transport/failure-reason.ts';
import type { PeerLink, PeerTransport } from '../base/transport/peer-transport.ts';
import type { Handshakes } from '../swarm/connecting/handshakes.ts';
import type { OpenedLink } from '../swarm/connecting/link-owner.ts';
import { ROOM_NEEDED, sessionToEnd } from '../swarm/connecting/make-room.ts';
import type { Traffic } from '../swarm/connections.ts';
import { nextToDial } from '../swarm/neighbours/dial-choice.ts';
import type { PeerContent } from './peer-content.ts';

/** Maximum number of connections for all contents together. */
const MAX_CONNECTIONS = boundByDescriptors(300, 1 / 3);
/** Maximum number of connections being opened at the same time. */
const MAX_CONNECTING = 20;

export interface DialerOptions {
  readonly scope: Scope;
  readonly traffic: Traffic;
  readonly handshakes: Handshakes;
  transportFor(content: PeerContent): Pick<PeerTransport, 'connect'>;
  /** Returns whether this peer itself listens there. */
  isHere(endpoint: PeerEndpoint): boolean;
}

/** Opens the connections of all contents, within the limits that they share. */
export class Dialer {
  readonly #options: DialerOptions;
  /** Active contents that found all slots for connections taken, in the order of their arrival. */
  readonly #crowdedOut = new Set<PeerContent>();
  #connecting = 0;

  constructor(options: DialerOptions) {
    this.#options = options;
  }

  /** Opens connections for a content if it needs more peers. */
  connect(content: PeerContent): void {
    if (content.candidates.size === 0) return;
    const { handshakes, isHere } = this.#options;
    const { candidates, scope, wake, linkOwner } = content;
    while (candidates.size > 0 && linkOwner?.seeksPeers) {
      if (!this.#mayConnect) return void this.#crowdedOut.add(content);
      const isFree = (each: PeerEndpoint) =>
        content.allowsLink(each.host, false) && !linkOwner.isConnectedTo(each) && handshakes.isFree(each, wake);
      const endpoint = nextToDial(scope.clock.now(), candidates, linkOwner.dialLimits, isFree);
      if (!endpoint) return;
      // A tracker that knows several addresses of ours returns the others.
      if (isHere(endpoint)) candidates.forget(endpoint);
      else scope.spawn((signal) => this.#greet(content, endpoint, signal));
    }
  }

  connectCrowdedOut(): void {
    for (const content of this.#crowdedOut) {
      if (!this.#mayConnect) return;
      this.#crowdedOut.delete(content);
      this.connect(content);
    }
  }

  /** If all slots are taken, closes a less useful session of any content. @returns whether there is room now */
  makeRoomFor({ remote }: PeerLink): boolean {
    if (this.#connections < MAX_CONNECTIONS) return true;
    const { traffic, scope } = this.#options;
    const idle = sessionToEnd(traffic.sessions, remote.host, scope.clock.now());
    idle?.close(ROOM_NEEDED);
    return idle !== undefined;
  }

  get #connections(): number {
    const { sessions, earlyLinks } = this.#options.traffic;
    return this.#connecting + sessions.size + earlyLinks.size;
  }

  get #mayConnect(): boolean {
    return this.#connecting < MAX_CONNECTING && this.#connections < MAX_CONNECTIONS && !this.#options.scope.isClosed;
  }

  async #greet(content: PeerContent, endpoint: PeerEndpoint, signal: AbortSignal): Promise<void> {
    const endHandshake = this.#options.handshakes.begin(endpoint);
    this.#connecting++;
    const session = await this.#openSession(content, endpoint, signal);
    this.#connecting--;
    await session?.greeted;
    endHandshake();
    this.connectCrowdedOut();
    // Other addresses may have waited for the outcome.
    this.connect(content);
  }

  /** Never rejects. */
  async #openSession(
    content: PeerContent,
    endpoint: PeerEndpoint,
    signal: AbortSignal,
  ): Promise<OpenedLink | undefined> {
    const { infoHash, sha1, candidates, scope, sent } = content;
    try {
      const link = await this.#options.transportFor(content).connect(endpoint, { infoHash, signal });
      // The metadata may have revealed meanwhile that the content needs a key.
      const session = content.sent && !sent ? undefined : content.linkOwner?.open(link);
      if (session) session.start();
      else {
        link.close();
        candidates.ended(scope.clock.now(), endpoint, false);
      }
      return session;
    } catch (error) {
      candidates.failed(scope.clock.now(), endpoint, error);
      scope.logger.debug({ sha1 }, `cannot connect to ${formatEndpoint(endpoint)}: ${failureReason(error)}`);
      return undefined;
    }
  }
}
