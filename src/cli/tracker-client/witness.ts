import { ClusterSchema } from '../../api/schemas.ts';
import { isLoopback } from '../../net/address.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { askForInstances } from './advertised-instances.ts';
import { askApi } from './api-client.ts';
import { type LocalSearch, localAddresses } from './local-instance.ts';
import { identityOf } from './related-cluster.ts';

/** Another instance may have to load its API first. */
const ANSWER_MS = 3_000;

/**
 * Returns another member if that says that the master's main thread hangs. Such a master still answers a search, but not its API.
 * @param master the instance that has answered the search
 */
export async function witnessOfHang(master: TrackerAddress, search: LocalSearch): Promise<TrackerAddress | undefined> {
  if (await identityOf(master)) return undefined;
  const advertised = askForInstances(search.interfaces ?? (isLoopback(master.host) ? [] : undefined));
  const isMaster = (host: string, port: number) => host === master.host && port === master.port;
  const others = [...(await localAddresses(search)), ...(await advertised())].filter(
    ({ host, port }) => !isMaster(host, port),
  );
  const witnesses = others.map(async (other) => {
    const { members } = await askApi(other, '/api/v1/cluster', ClusterSchema, { timeoutMs: ANSWER_MS });
    const hanging = members.filter(({ problems }) => problems.includes('main-thread-hangs'));
    if (hanging.some(({ address, clientPort }) => isMaster(address, clientPort))) return other;
    throw new Error('this instance knows of no hang');
  });
  return await Promise.any(witnesses).catch(() => undefined);
}
