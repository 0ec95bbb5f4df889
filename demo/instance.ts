import type { Cluster, ContentDetail } from '../src/api/schemas.ts';
import type { Command } from './command.ts';
import { HOST, type Sandbox } from './sandbox.ts';

const OPTIONS = [
  ...['--expect', '3'],
  // By default, a dead instance has a minute to return before a new one gets its vote.
  ...['--replace-after', '2'],
  // Five programs share this machine. A master that is killed is still replaced immediately.
  ...['--election-timeout', '2000'],
  ...['--serve-threads', '1'],
];
const REQUEST_MS = 30_000;

/** A running `swarmkeeper tracker`. */
export interface Instance {
  readonly name: string;
  /** Of its pages. */
  readonly url: string;
  /** A new instance admits only administrators until it knows its cluster. */
  readonly token: string;
  readonly command: Command;
}

export async function startInstance(sandbox: Sandbox, name: string): Promise<Instance> {
  const command = sandbox.start(name, ['tracker', '--name', name, '--member-group', sandbox.memberGroup, ...OPTIONS]);
  const { clientPort } = await sandbox.waitFor(name, () => command.latest<{ clientPort: number }>('listening'));
  return { name, url: `http://${HOST}:${clientPort}/`, token: sandbox.token, command };
}

/** Starts three instances, and waits until they are a cluster. */
export async function startFounders(sandbox: Sandbox): Promise<{ master: Instance; slaves: Instance[] }> {
  const instances = await Promise.all([1, 2, 3].map((number) => startInstance(sandbox, `tracker-${number}`)));
  await sandbox.waitFor('three voters', () => areTheVoters(instances));
  const master = await sandbox.waitFor('a master', () => masterOf(instances));
  return { master, slaves: instances.filter((instance) => instance !== master) };
}

/** Returns the cluster as the instance sees it. */
export function viewOf(instance: Instance): Promise<Cluster | undefined> {
  return ask<Cluster>(instance, 'cluster');
}

/** Returns the name of a member that runs, although it is none of these instances. */
export async function findOutsider(instances: readonly Instance[]): Promise<string | undefined> {
  const views = await Promise.all(instances.map(viewOf));
  for (const { id, name, alive, clientPort } of views.flatMap((view) => view?.members ?? [])) {
    if (!alive || instances.some((instance) => instance.name === name)) continue;
    // A member that was just killed may still count as alive, but it cannot answer.
    const outsider = { name, url: `http://${HOST}:${clientPort}/`, token: instances[0].token };
    const own = await ask<Cluster>(outsider, 'cluster').catch(() => undefined);
    if (own?.self === id) return name;
  }
  return undefined;
}

/** Returns the master, if it is one of these instances and all of them name it. */
export async function masterOf(instances: readonly Instance[]): Promise<Instance | undefined> {
  const views = await Promise.all(instances.map(viewOf));
  const masters = new Set(views.map((view) => view?.master));
  if (masters.size > 1) return undefined;
  return instances[views.findIndex((view) => view !== undefined && masters.has(view.self))];
}

/** Returns whether each of these instances sees that they all vote, and that no other does. */
export async function areTheVoters(instances: readonly Instance[]): Promise<boolean> {
  const views = await Promise.all(instances.map(viewOf));
  return views.every((view) => {
    const voters = view?.members.filter(({ voter }) => voter) ?? [];
    return (
      voters.length === instances.length && instances.every(({ name }) => voters.some((each) => each.name === name))
    );
  });
}

/** Returns how many peers of a content the instance lists. */
export async function countPeers(instance: Instance, sha1: string): Promise<number> {
  const content = await ask<ContentDetail>(instance, `contents/${sha1}`);
  return content === undefined ? 0 : content.seeders + content.leechers;
}

/** Returns undefined if the instance does not have the answer yet. */
async function ask<Reply>({ name, url, token }: Omit<Instance, 'command'>, route: string): Promise<Reply | undefined> {
  const signal = AbortSignal.timeout(REQUEST_MS);
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`${url}api/v1/${route}`, { signal, headers }).catch((cause: unknown) => {
    throw new Error(`${name} does not answer at ${url}`, { cause });
  });
  const body = await response.text();
  if (response.ok) return JSON.parse(body);
  if (response.status === 404 || response.status === 503) return undefined;
  throw new Error(`${name} answers ${response.status} for ${route}: ${body}`);
}
