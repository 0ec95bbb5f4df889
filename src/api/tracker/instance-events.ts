import type { ServerResponse } from 'node:http';
import { type ClusterEvent, eventText } from '../../cluster/cluster-event.ts';
import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { announceUrlsOf, fromStatedUrls } from '../announce-urls.ts';
import { MAX_CLUSTER_MS, MAX_TIMELINE, MIN_CLUSTER_MS, SAMPLE_MS } from '../event-limits.ts';
import type { Snapshot, TimelineEvent } from '../event-schemas.ts';
import { EventStreams, streamText } from '../event-streams.ts';
import type { Cluster } from '../schemas.ts';
import type { HttpsHealth } from '../tls/https-health.ts';
import { BehindWatch } from './behind-watch.ts';
import { clusterJson } from './cluster-json.ts';
import { joinCommandOf } from './join-command.ts';
import { KnownMembers } from './known-members.ts';
import { Samples } from './samples.ts';

/**
 * Collects the events of the cluster and the activity of this instance, and sends both to connected pages.
 *
 * It takes samples even while no page is open, so that a new page can show the last five minutes.
 */
export class InstanceEvents {
  readonly #tracker: Tracker;
  readonly #https: HttpsHealth | undefined;
  readonly #members = new KnownMembers();
  readonly #behind = new BehindWatch();
  /** Newest first, at most MAX_TIMELINE. */
  readonly #timeline: TimelineEvent[] = [];
  readonly #samples: Samples;
  readonly #streams = new EventStreams();
  readonly #unlisten: readonly (() => void)[];
  readonly #sampler: NodeJS.Timeout;
  /** Timer for the next `cluster` event; undefined if none is due. */
  #due: NodeJS.Timeout | undefined;
  #sentAt = Number.NEGATIVE_INFINITY;
  #sent = '';

  constructor(tracker: Tracker, https?: HttpsHealth) {
    this.#tracker = tracker;
    this.#https = https;
    this.#members.update(tracker.status(), Date.now());
    this.#samples = new Samples(tracker);
    this.#unlisten = [
      tracker.onStatus((status) => this.#changed(status)),
      tracker.onEvent((event) => this.#happened(event)),
    ];
    this.#sampler = setInterval(() => this.#sample(), SAMPLE_MS).unref();
  }

  /** Returns the current state of the cluster. */
  cluster(): Cluster {
    return this.#json(this.#tracker.status());
  }

  /**
   * Starts a stream of events.
   * @param source from `sourceOf`
   * @throws {ApiError} TOO_MANY
   */
  listen(response: ServerResponse, headers: Readonly<Record<string, string>>, source: string): void {
    const snapshot: Snapshot = {
      at: Date.now(),
      cluster: this.cluster(),
      samples: this.#samples.all,
      timeline: this.#timeline,
    };
    this.#streams.open(response, headers, streamText('snapshot', snapshot), source);
  }

  /** Ends all streams. Can be called twice. */
  close(): void {
    for (const unlisten of this.#unlisten) unlisten();
    clearInterval(this.#sampler);
    clearTimeout(this.#due);
    this.#streams.close();
  }

  #json(status: ClusterStatus): Cluster {
    const behind = this.#behind.behind(status, performance.now());
    const cluster = clusterJson(this.#members.complete(status, Date.now()), this.#tracker.masterSince, behind);
    const https = this.#https?.describe();
    const { isPrivate, catalogue } = this.#tracker;
    const stated = catalogue.state.announceUrls;
    const announceUrls =
      stated.length > 0 ? fromStatedUrls(stated, isPrivate) : announceUrlsOf(cluster.members, isPrivate);
    const joinCommand = joinCommandOf(this.#tracker);
    return { ...cluster, announceUrls, catalogue: catalogue.summary, joinCommand, ...(https && { https }) };
  }

  #changed(status: ClusterStatus): void {
    this.#members.update(status, Date.now());
    this.#behind.update(status, performance.now());
    if (this.#streams.size > 0) this.#scheduleCluster();
  }

  #happened(event: ClusterEvent): void {
    const told = timelineEvent(event);
    this.#timeline.unshift(told);
    if (this.#timeline.length > MAX_TIMELINE) this.#timeline.pop();
    this.#streams.send(streamText('timeline', told));
  }

  #scheduleCluster(): void {
    if (this.#due !== undefined) return;
    const waitMs = Math.max(0, this.#sentAt + MIN_CLUSTER_MS - performance.now());
    this.#due = setTimeout(() => {
      this.#due = undefined;
      this.#sendCluster(this.cluster());
    }, waitMs).unref();
  }

  /** Sends the cluster. If only keepalive and round-trip times have changed, it does so only after a longer silence. */
  #sendCluster(cluster: Cluster): void {
    const silent = performance.now() - this.#sentAt >= MAX_CLUSTER_MS - SAMPLE_MS;
    const said = JSON.stringify({
      ...cluster,
      members: cluster.members.map((each) => ({ ...each, lastKeepaliveMs: 0, roundTripMs: 0 })),
    });
    if (said === this.#sent && !silent) return;
    this.#sent = said;
    this.#sentAt = performance.now();
    this.#streams.send(streamText('cluster', cluster));
  }

  #sample(): void {
    const sample = this.#samples.take();
    if (this.#streams.size === 0) return;
    this.#streams.send(streamText('sample', sample));
    this.#scheduleCluster();
  }
}

function timelineEvent(event: ClusterEvent): TimelineEvent {
  const { id, at, kind, member, term } = event;
  return {
    id,
    at,
    kind,
    member,
    term,
    ...('cause' in event && { cause: event.cause }),
    ...('ms' in event && { ms: event.ms }),
    ...('stalledMs' in event && { stalledMs: event.stalledMs }),
    text: eventText(event),
  };
}
