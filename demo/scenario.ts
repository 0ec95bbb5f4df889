import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { connectPeer, type PeerControl } from '../src/index.ts';
import { formatCopy, hasCountedDownload, readDatabaseCopy, readFileCopy, requireEqual } from './compare.ts';
import { areTheVoters, countPeers, type Instance, masterOf, startInstance } from './instance.ts';
import { HOST, type Sandbox } from './sandbox.ts';
import { Scraper } from './scraper.ts';

const SAMPLE = 'sample.bin';
const SAMPLE_MIB = 10;
const SAMPLE_BYTES = SAMPLE_MIB * 1024 * 1024;
/** The download takes 25 seconds: the first half to open the pages, the second to follow the failover there. */
const KIB_PER_SECOND = 400;
/** The peers use only UDP, and only the tracker can tell them of each other. */
const PEER_OPTIONS = ['--transport', 'utp', '--no-local-discovery', '--interface', HOST];

/**
 * Runs the steps of the demo, and prints what it observes.
 * @throws Error if a step fails, or if the files or the databases differ in the end
 */
export async function runScenario(sandbox: Sandbox): Promise<void> {
  console.log(`Temporary folder: ${sandbox.folder}`);

  heading('1. Start three tracker instances');
  const { founders, watched } = await startCluster(sandbox);

  heading('2. Share a file, and download it slowly over UDP');
  await Promise.all([startSharer(sandbox, founders[0]), startDownloader(sandbox)]);
  await using downloader = await connectPeer({ data: sandbox.path('downloader') });
  const { sha1 } = await downloader.get(SAMPLE);
  await using scraper = new Scraper(watched, sha1);
  await watchDownload(sandbox, downloader, sha1, 25);
  await watchDownload(sandbox, downloader, sha1, 50);

  heading('3. Kill the master');
  const survivors = await killMaster(sandbox, founders, sha1);
  // Meanwhile, the pages replay the election.
  await watchDownload(sandbox, downloader, sha1, 70);

  heading('4. Start a new slave with an empty folder');
  const instances = await addSlave(sandbox, survivors, sha1);
  await watchDownload(sandbox, downloader, sha1, 100);
  report(`A client kept asking ${watched.name}: ${scraper.answered} requests answered, ${scraper.failed} failed`);

  heading('5. Compare the files and the SQLite databases by SHA-256');
  await compareResults(sandbox, instances, sha1);
}

/** The viewer watches a slave, because its address survives the master. */
async function startCluster(sandbox: Sandbox): Promise<{ founders: Instance[]; watched: Instance }> {
  const instances = await Promise.all([1, 2, 3].map((number) => startInstance(sandbox, `tracker-${number}`)));
  await sandbox.waitFor('three voters', () => areTheVoters(instances));
  const master = await sandbox.waitFor('a master', () => masterOf(instances));
  const slaves = instances.filter((instance) => instance !== master);
  report(`${master.name} is the master; ${slaves[0].name} and ${slaves[1].name} are slaves`);
  report(`Watch the cluster:  ${slaves[0].url}`);
  report('Open it now: the master will be killed in about 15 seconds');
  return { founders: instances, watched: slaves[0] };
}

async function startSharer(sandbox: Sandbox, instance: Instance): Promise<void> {
  writeFileSync(sandbox.path(SAMPLE), randomBytes(SAMPLE_BYTES));
  const command = sandbox.start('sharer', ['share', sandbox.path(SAMPLE), ...PEER_OPTIONS]);
  const { sha1 } = await sandbox.waitFor('the sharer', () => command.latest<{ sha1: string }>('seeding'));
  await sandbox.waitFor('the tracker to list the sample', async () => (await countPeers(instance, sha1)) === 1);
  report(`The tracker lists a peer that shares ${SAMPLE} (${SAMPLE_MIB} MiB)`);
}

async function startDownloader(sandbox: Sandbox): Promise<void> {
  const command = sandbox.start('downloader', [
    ...['peer', '--api-port', '0'],
    ...['--downloads', sandbox.path('downloads')],
    ...['--download-rate', String(KIB_PER_SECOND)],
    ...PEER_OPTIONS,
  ]);
  const { url } = await sandbox.waitFor('the downloader', () => command.latest<{ url: string }>('listening'));
  report(`Watch the download: ${url}`);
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
  // The tables follow the log after a moment, and the end of the download is the last change.
  for (const { name } of instances) {
    await sandbox.waitFor(`${name} to record the download`, () => hasCountedDownload(databaseOf(name), sha1));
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

function heading(text: string): void {
  console.log(`\n${text}`);
}

/** Prints an observation, with the seconds since the start. */
function report(text: string): void {
  console.log(`${process.uptime().toFixed(1).padStart(5)} s  ${text}`);
}
