import type { AddressFamily } from '../../../net/address.ts';
import { Alarms } from '../../../runtime/alarms.ts';
import { Scope } from '../../../runtime/scope.ts';
import { mayTellOf, refusalToAsk, type TrackerRequest } from '../../base/named-by-strangers.ts';
import type { AnnouncedContent, AnnounceEvents, Announcing, AskTracker, Patience } from '../announcement.ts';
import { Announcer } from '../announcer.ts';
import { ContentReport } from '../content-report.ts';
import type { MachineNetwork } from '../network/machine-network.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { ConcurrencyLimit } from './concurrency-limit.ts';
import type { HostAddress, HttpGetOptions } from './http-get.ts';
import { HttpTracker } from './http-tracker.ts';
import { PlainTracker } from './plain-tracker.ts';
import { TieredRound } from './tiered-round.ts';
import { addressesOf, type LookUp, parseTrackerUrl, type TrackerUrl } from './tracker-address.ts';
import { ignoreTrackerError, TrackerError } from './tracker-error.ts';
import { TrackerTiers } from './tracker-tiers.ts';
import { FIRST_ATTEMPT_MS, MAX_DOUBLINGS, UdpTrackers } from './udp-trackers.ts';

/** Attempts at a UDP tracker if the content has others: 45 seconds in total. */
export const ATTEMPTS_AMONG_OTHERS = 2;
/** After this much silence, the next trackers of the content are asked too. */
export const SILENCE_MS = 3_000;
/** Timeout of the first `stopped` attempt. It is short, so that several fit into the time limit. */
export const FIRST_STOP_ATTEMPT_MS = 500;
/** Concurrent requests over TCP, for all contents together. */
export const MAX_HTTP_REQUESTS = 50;
/** Minimum time between announces if the tracker names none, as in other clients. */
export const LEAST_GAP_MS = 60_000;

export interface TrackerClientOptions {
  /** Default (BEP 15): 15 seconds, doubled up to 8 times. */
  readonly udpPatience?: Patience;
  /** Resolves host names. Default: the machine's resolver. */
  readonly lookUp?: LookUp;
  /** Default: the real one. */
  readonly machine?: MachineNetwork;
  /** Must stay open until `close` has done its work. By default, the client has a root scope of its own. */
  readonly scope?: Scope;
}

export interface AnnounceOptions {
  /**
   * Asks one tracker of each tier instead of only one. For magnet links, whose trackers have no order and know
   * different peers.
   */
  readonly everyTier?: boolean;
  /** True if the user typed the URLs, which may then point to any address. */
  readonly areTyped?: boolean;
}

/** What the trackers of one content share. */
interface Asked {
  readonly report: ContentReport;
  readonly events: AnnounceEvents;
  readonly areTyped: boolean;
  readonly isPrivate: boolean;
}

/** Announces all contents of a peer to the trackers of their torrent files and magnet links. */
export class TrackerClient {
  readonly #options: TrackerClientOptions;
  readonly #scope: Scope;
  readonly #machine: MachineNetwork;
  readonly #alarms: Alarms;
  readonly #udp: UdpTrackers;
  readonly #http = new ConcurrencyLimit(MAX_HTTP_REQUESTS);
  readonly #announcing = new Set<Announcing>();
  /** The URL of the tracker that last gave peers for each content. It outlasts a pause, as those peers do. */
  readonly #lastTrackers = new WeakMap<AnnouncedContent, string>();

  constructor(options: TrackerClientOptions = {}) {
    this.#options = options;
    this.#scope = options.scope?.child() ?? Scope.root();
    this.#machine = options.machine ?? SYSTEM_NETWORK;
    this.#alarms = new Alarms(this.#scope);
    this.#udp = new UdpTrackers(this.#machine, this.#scope);
  }

  /** Trackers take all announces with the same report for those of one peer. */
  newReport(content: AnnouncedContent): ContentReport {
    return new ContentReport(content, this.#scope.random);
  }

  /**
   * Starts announcing the content. Skips invalid addresses.
   * @param tiers tracker URLs in tiers (BEP 12)
   * @returns one announcer, or one for each tier; none without a valid address
   */
  announce(
    report: ContentReport,
    tiers: readonly (readonly string[])[],
    events: AnnounceEvents,
    { everyTier = false, areTyped = false }: AnnounceOptions = {},
  ): Announcing[] {
    const { isPrivate = false } = report.content;
    const urls = distinctUrls(tiers);
    const known = this.#lastTrackers.get(report.content);
    // A private content continues with the tracker that it used last.
    const first = isPrivate ? urls.flat().filter(({ href }) => href === known) : [];
    const ordered = [first, ...urls.map((tier) => tier.filter((url) => !first.includes(url)))];
    const parts = everyTier && !isPrivate ? urls.map((tier) => [tier]) : [ordered];
    const asked = { report, events, areTyped, isPrivate };
    return urls.length === 0 ? [] : parts.map((part) => this.#announcer(part, asked));
  }

  /** Sends `stopped` to all trackers, within this time. */
  async close(withinMs?: number): Promise<void> {
    await Promise.all([...this.#announcing].map((each) => each.stop(withinMs)));
    await this.#scope.close();
  }

  readonly #addressesOf = (host: string, signal: AbortSignal) =>
    addressesOf(host, signal, this.#options.lookUp ?? this.#machine.lookUp, this.#scope.clock);

  #announcer(urls: readonly TrackerUrl[][], asked: Asked): Announcer {
    const { report, events, isPrivate } = asked;
    const tiers = urls.map((tier) => tier.map((url) => this.#tracker(url, asked, (each) => round.accepts(each))));
    const { udpPatience } = this.#options;
    const random = this.#scope.random.next;
    const patience = udpPatience ?? { firstMs: FIRST_ATTEMPT_MS, attempts: MAX_DOUBLINGS + 1 };
    const round: TieredRound = new TieredRound(new TrackerTiers(tiers, random), {
      clock: this.#scope.clock,
      random,
      patience,
      patienceAmongOthers: { ...patience, attempts: Math.min(patience.attempts, ATTEMPTS_AMONG_OTHERS) },
      silenceMs: SILENCE_MS,
      isPrivate,
      hurry: { firstMs: Math.min(FIRST_STOP_ATTEMPT_MS, patience.firstMs), attempts: patience.attempts },
    });
    const announcer: Announcer = new Announcer(round, {
      scope: this.#scope,
      alarms: this.#alarms,
      gapMs: LEAST_GAP_MS,
      isIncomplete: () => report.content.progress().left !== 0,
      events,
      stopped: () => this.#announcing.delete(announcer),
    });
    this.#announcing.add(announcer);
    return announcer;
  }

  #tracker(url: TrackerUrl, asked: Asked, accepts: (tracker: PlainTracker) => boolean): PlainTracker {
    const { report, events, areTyped, isPrivate } = asked;
    const tracker: PlainTracker = new PlainTracker(
      url,
      report,
      {
        wayTo: (...to) => this.#wayTo(...to),
        addressesOf: this.#addressesOf,
        refusal: areTyped ? undefined : (to, address) => refusalToAsk(requestTo(to), address),
      },
      ({ peers }, address) => {
        if (!accepts(tracker)) return;
        if (isPrivate && (this.#lastTrackers.get(report.content) ?? url.href) !== url.href) events.switched?.();
        this.#lastTrackers.set(report.content, url.href);
        const allowed = peers.filter((peer) => mayTellOf(peer, address));
        events.peers(allowed, { kind: 'tracker', url: url.href });
      },
    );
    return tracker;
  }

  #wayTo(url: TrackerUrl, family: AddressFamily, address: string): AskTracker {
    if (url.protocol === 'udp') {
      const to = { endpoint: { host: address, port: url.port }, family, path: url.path };
      return (fields, patience, signal) => this.#udp.announce(to, fields, patience, signal);
    }
    const follow: HttpGetOptions['follow'] = (to, from, signal) =>
      this.#follow(to, from ?? { family, address }, signal);
    const options = { follow, scope: this.#scope, httpGet: this.#machine.httpGet };
    const tracker = new HttpTracker(url.href, { family, address }, options);
    return (fields, _patience, signal) => this.#http.run(signal, () => tracker.announce(fields, signal));
  }

  /**
   * Resolves the target of a redirect in the same address family.
   * @throws {TrackerError} NOT_ALLOWED, UNREACHABLE, STOPPED
   */
  async #follow(to: URL, from: HostAddress, signal: AbortSignal): Promise<HostAddress> {
    const host = to.hostname.replace(/^\[|\]$/g, '');
    const address = (await this.#addressesOf(host, signal)).get(from.family);
    if (address === undefined) {
      throw new TrackerError('UNREACHABLE', `the tracker redirects to ${host}, which has no IPv${from.family} address`);
    }
    const refusal = refusalToAsk(webRequest(to), address, from.address);
    if (refusal) throw new TrackerError('NOT_ALLOWED', `the tracker's redirect to ${host} is not followed: ${refusal}`);
    return { family: from.family, address };
  }
}

/** Describes the first request to the tracker. A UDP tracker gets its path only later, and never a user name. */
function requestTo({ protocol, path, href }: TrackerUrl): TrackerRequest {
  return protocol === 'udp' ? { protocol, path, namesUser: false } : webRequest(new URL(href));
}

function webRequest({ protocol, pathname, search, username, password }: URL): TrackerRequest {
  return {
    protocol: protocol === 'https:' ? 'https' : 'http',
    path: pathname + search,
    namesUser: username !== '' || password !== '',
  };
}

/** Removes duplicate trackers and keeps the first of each. */
function distinctUrls(tiers: readonly (readonly string[])[]): TrackerUrl[][] {
  const seen = new Set<string>();
  return tiers
    .map((tier) =>
      tier.flatMap((text) => {
        const url = seen.has(text) ? undefined : usable(text);
        seen.add(text);
        return url ?? [];
      }),
    )
    .filter((tier) => tier.length > 0);
}

function usable(text: string): TrackerUrl | undefined {
  try {
    return parseTrackerUrl(text);
  } catch (error) {
    // Torrents may list trackers that we do not support, such as wss://. Skip them.
    return ignoreTrackerError(error);
  }
}
