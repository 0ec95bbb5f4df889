import { setTimeout as sleep } from 'node:timers/promises';
import { connectPeer } from '../../src/index.ts';
import { type Instance, startFounders } from '../instance.ts';
import { heading, report } from '../output.ts';
import { SAMPLE, startDownloader, startSharer } from '../peers.ts';
import type { Sandbox } from '../sandbox.ts';
import { Traffic } from '../traffic.ts';
import { DemoCluster } from './demo-cluster.ts';
import { type Action, KEYS, type Keyboard } from './keyboard.ts';
import { startPageProxy } from './page-proxy.ts';
import { describeStatus } from './status.ts';

/** The download takes ten minutes, so that it lasts through many failovers. */
const SAMPLE_MIB = 60;
const KIB_PER_SECOND = 100;
const POLL_MS = 50;

/**
 * Starts the cluster and a download, and then follows the viewer's keys.
 * @throws Error if the start fails, and when the signal aborts
 */
export async function runInteractive(sandbox: Sandbox, keyboard: Keyboard, signal: AbortSignal): Promise<never> {
  heading('Starting three tracker instances and two peers. Press q to quit.');
  const { master, slaves } = await startFounders(sandbox);
  const cluster = new DemoCluster(sandbox, [...slaves, master]);
  using proxy = await startPageProxy(() => cluster.shown);
  await using _traffic = await Traffic.start(sandbox.peerGroup);
  const downloadUrl = await startDownload(sandbox, master);

  const actions: Record<Action, () => Promise<void> | void> = {
    kill: () => cluster.killMaster(),
    add: () => cluster.add(),
    restart: () => cluster.restart(),
    help: () => printHelp(sandbox.link(proxy.url), downloadUrl),
  };
  let action: Action | undefined = 'help';
  while (true) {
    try {
      if (action !== undefined) await actions[action]();
      report(...describeStatus(await cluster.status()));
    } catch (error) {
      signal.throwIfAborted();
      report(`That did not work: ${(error as Error).message}`);
    }
    heading(`${KEYS}\n`);
    action = await nextAction(sandbox, keyboard, signal);
  }
}

/** Returns the address of the downloader's pages. */
async function startDownload(sandbox: Sandbox, instance: Instance): Promise<string> {
  const [url] = await Promise.all([
    startDownloader(sandbox, KIB_PER_SECOND),
    startSharer(sandbox, instance, SAMPLE_MIB),
  ]);
  await using downloader = await connectPeer({ data: sandbox.path('downloader') });
  await downloader.get(SAMPLE);
  report('A second peer downloads it over UDP, slowed down to ten minutes');
  return url;
}

/** Waits for a key. Returns undefined if a program ends first, as after a `kill` in another terminal. */
async function nextAction(sandbox: Sandbox, keyboard: Keyboard, signal: AbortSignal): Promise<Action | undefined> {
  while (true) {
    await sleep(POLL_MS, undefined, { signal });
    const failed = sandbox.takeEnded().filter(({ hasFailed }) => hasFailed);
    for (const { name, log } of failed) report(`${name} has ended, but the demo did not kill it`, ...log.slice(-1));
    if (failed.length > 0) return undefined;
    const action = keyboard.next();
    if (action !== undefined) return action;
  }
}

function printHelp(clusterUrl: string, downloadUrl: string): void {
  heading(`Watch the cluster:  ${clusterUrl}`);
  console.log(`Watch the download: ${downloadUrl}`);
  heading('Open the first address beside this terminal. Then press k here.');
  console.log('That address follows the master, so it stays valid. Most requests on its page');
  console.log('come from a made-up peer, which joins or leaves about once per second.');
  console.log('To repair the cluster, press r or a instead of running the commands on the page.\n');
}
