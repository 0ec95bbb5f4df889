import { type Cluster, ClusterSchema, type Member } from '../../api/schemas.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { askApi, askText } from '../tracker-client/api-client.ts';
import type { InstanceProcess } from './instance-process.ts';

/** Timeout of a request. Instances that are suspended or overloaded are skipped. */
const ANSWER_MS = 1_000;

/** The state of the cluster, combined from the replies of all instances. */
export interface ClusterView extends Omit<Cluster, 'members'> {
  readonly members: readonly MemberRow[];
  readonly contents: number;
  readonly peers: number;
  readonly seeders: number;
  /** Announces answered by all instances since they started. */
  readonly announces: number;
  readonly atMs: number;
}

/** A member, with the id of its process if this command started it and it still runs. */
export interface MemberRow extends Member {
  readonly pid: number | undefined;
}

/** Polls the instances that this command started for the state of their cluster. */
export class ClusterWatch {
  readonly #instances: readonly InstanceProcess[];
  /** Member ids. They stay known after an instance has died. */
  readonly #ids = new Map<InstanceProcess, string>();

  readonly #rates: boolean;

  /** @param options.rates whether to request the metrics too */
  constructor(instances: readonly InstanceProcess[], { rates }: { rates: boolean }) {
    this.#instances = instances;
    this.#rates = rates;
  }

  /** Returns the current state, or undefined if no instance answers. */
  async look(): Promise<ClusterView | undefined> {
    const asked = await Promise.allSettled(
      this.#instances.filter(isLiving).map(async (instance) => ({ instance, ...(await ask(instance, this.#rates)) })),
    );
    const answers = asked.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    for (const { instance, cluster } of answers) this.#ids.set(instance, cluster.self);
    const best = answers.toSorted((a, b) => authorityOf(b.cluster) - authorityOf(a.cluster))[0];
    if (best === undefined) return undefined;
    return {
      ...best.cluster,
      members: this.#rows([best, ...answers].map(({ cluster }) => cluster)),
      contents: metric(best.metrics, 'swarms'),
      peers: metric(best.metrics, 'peers'),
      seeders: metric(best.metrics, 'seeders'),
      announces: answers.reduce(
        (sum, { metrics }) => sum + metric(metrics, 'udp_announces_total') + metric(metrics, 'http_announces_total'),
        0,
      ),
      atMs: performance.now(),
    };
  }

  /** Returns the member id of the instance, or undefined until the instance has sent it. */
  idOf(instance: InstanceProcess): string | undefined {
    return this.#ids.get(instance);
  }

  /** Returns the members known to the first view, and instances that so far know only themselves. */
  #rows(views: readonly Cluster[]): MemberRow[] {
    const rows = new Map<string, MemberRow>();
    for (const [i, { self, members }] of views.entries()) {
      for (const member of members) {
        if (!rows.has(member.id) && (i === 0 || member.id === self)) rows.set(member.id, this.#row(member));
      }
    }
    return [...rows.values()];
  }

  #row(member: Member): MemberRow {
    const instance = this.#instances.find((each) => this.#ids.get(each) === member.id);
    return {
      ...member,
      // A member that died before its first keepalive is known to the others only by its id.
      name: member.name || (instance?.name ?? ''),
      pid: instance !== undefined && isLiving(instance) ? instance.pid : undefined,
    };
  }
}

async function ask({ listening }: InstanceProcess, rates: boolean): Promise<{ cluster: Cluster; metrics: string }> {
  const address: TrackerAddress = { host: listening!.hosts[0], port: listening!.clientPort };
  const [cluster, metrics] = await Promise.all([
    askApi(address, '/api/v1/cluster', ClusterSchema, { timeoutMs: ANSWER_MS }),
    rates ? askText(address, '/metrics', { timeoutMs: ANSWER_MS }) : '',
  ]);
  return { cluster, metrics };
}

function isLiving({ listening, end }: InstanceProcess): boolean {
  return listening !== undefined && end === undefined;
}

/** Ranks views: the latest term first, and within a term the master, then instances that know a master. */
function authorityOf({ term, self, master }: Cluster): number {
  return term * 4 + (master === null ? 0 : self === master ? 2 : 1);
}

/** Returns the value of a metric without labels, or 0 if it is missing. @param name without `swarmkeeper_` */
function metric(metrics: string, name: string): number {
  return Number(new RegExp(`^swarmkeeper_${name} (\\S+)$`, 'm').exec(metrics)?.[1] ?? 0);
}
