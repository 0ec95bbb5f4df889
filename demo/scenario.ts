import { connectPeer, type PeerControl } from '../src/index.ts';
import { formatCopy, hasCountedDownload, readDatabaseCopy, readFileCopy, requireEqual } from './compare.ts';
import { areTheVoters, countPeers, type Instance, masterOf, startFounders, startInstance } from './instance.ts';
import { heading, report } from './output.ts';
import { MIB, SAMPLE, startDownloader, startSharer } from './peers.ts';
import type { Sandbox } from './sandbox.ts';
import { MADE_UP_SHA1, Traffic } from './traffic.ts';

const SAMPLE_MIB = 10;
const SAMPLE_BYTES = SAMPLE_MIB * MIB;
/** The download takes 25 seconds: the first half to open the pages, the second to follow the failover there. */
const KIB_PER_SECOND = 400;

/**
 * Runs the steps of the demo, and prints what it observes.
 * @throws Error if a step fails, or if the files or the databases differ in the end
 */
export async function runScenario(sandbox: Sandbox): Promise<void> {
  heading('1. Start three tracker instances');
  const founders = await startCluster(sandbox);
  await using traffic = await Traffic.start(sandbox.peerGroup);

  heading('2. Share a file, and download it slowly over UDP');
  const [url] = await Promise.all([
    startDownloader(sandbox, KIB_PER_SECOND),
    startSharer(sandbox, founders[0], SAMPLE_MIB),
  ]);
  report(`Watch the download: ${url}`);
  await using downloader = await connectPeer({ data: sandbox.path('downloader') });
  const { sha1 } = await downloader.get(SAMPLE);
  await watchDownload(sandbox, downloader, sha1, 25);
  await watchDownload(sandbox, downloader, sha1, 50);

  heading('3. Kill the master');
  const survivors = await killMaster(sandbox, founders, sha1);
  // Meanwhile, the pages replay the election.
  await watchDownload(sandbox, downloader, sha1, 70);

  heading('4. Start a new slave with an empty folder');
  const instances = await addSlave(sandbox, survivors, sha1);
  await watchDownload(sandbox, downloader, sha1, 100);
  await traffic.finish();
  report(traffic.summary);

  heading('5. Compare the files and the SQLite databases by SHA-256');
  await compareResults(sandbox, instances, sha1);
}

/** The viewer watches a slave, because its address survives the master. */
async function startCluster(sandbox: Sandbox): Promise<Instance[]> {
  const { master, slaves } = await startFounders(sandbox);
  report(`${master.name} is the master; ${slaves[0].name} and ${slaves[1].name} are slaves`);
  report(`Watch the cluster:  ${sandbox.link(slaves[0].url)}`);
  report('Open it now: the master will be killed in about 15 seconds');
  return [master, ...slaves];
}

async function watchDownload(sandbox: Sandbox, peer: PeerControl, sha1: string, untilPercent: number): Promise<void> {
  const reached = await sandbox.waitFor(`${untilPercent} % of the download`, async () => {
    const { bytesDone, reason } = await peer.status(sha1);
    if (reason !== null) throw new Error(`the download has stopped: ${reason}`);
    const percent = Math.floor((100 * bytesDone) / SAMPLE_BYTES);
    return percent >= untilPercent && percent;
  });
  report(`The download is at ${reached} %`);
}

/** Returns the instances that are left. */
async function killMaster(sandbox: Sandbox, instances: readonly Instance[], sha1: string): Promise<Instance[]> {
  const master = await sandbox.waitFor('a master', () => masterOf(instances));
  const survivors = instances.filter((instance) => instance !== master);
  const killedAtMs = performance.now();
  await master.command.kill();
  report(`Killed ${master.name} with SIGKILL`);
  const successor = await sandbox.waitFor('a new master', () => masterOf(survivors));
  report(`The slaves elected ${successor.name} within ${Math.ceil(performance.now() - killedAtMs)} ms`);
  await waitForBothPeers(sandbox, successor, sha1);
  return survivors;
}

/** Returns all living instances. */
async function addSlave(sandbox: Sandbox, survivors: readonly Instance[], sha1: string): Promise<Instance[]> {
  const slave = await startInstance(sandbox, 'tracker-4');
  const instances = [...survivors, slave];
  await waitForBothPeers(sandbox, slave, sha1);
  await sandbox.waitFor(`the vote of ${slave.name}`, () => areTheVoters(instances));
  report(`${slave.name} votes in place of the dead instance`);
  return instances;
}

async function waitForBothPeers(sandbox: Sandbox, instance: Instance, sha1: string): Promise<void> {
  await sandbox.waitFor(`both peers at ${instance.name}`, async () => (await countPeers(instance, sha1)) === 2);
  report(`${instance.name} lists both peers`);
}

async function compareResults(sandbox: Sandbox, instances: readonly Instance[], sha1: string): Promise<void> {
  const databaseOf = (name: string) => sandbox.path(name, 'tracker.db');
  // The tables follow the log after a moment, and the ends of the two downloads are the last changes.
  for (const { name } of instances) {
    await sandbox.waitFor(`${name} to record the download`, () => hasCountedDownload(databaseOf(name), sha1));
    await sandbox.waitFor(`${name} to record the made-up download`, () =>
      hasCountedDownload(databaseOf(name), MADE_UP_SHA1),
    );
  }
  const files = [
    readFileCopy('shared', sandbox.path(SAMPLE)),
    readFileCopy('downloaded', sandbox.path('downloads', SAMPLE)),
  ];
  const databases = instances.map(({ name }) => readDatabaseCopy(name, databaseOf(name)));
  for (const copy of [...files, ...databases]) report(formatCopy(copy));
  requireEqual('the files', files);
  requireEqual('the databases', databases);
}
