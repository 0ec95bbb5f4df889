import type { Https } from '../../api/cluster-schemas.ts';
import { ClusterSchema } from '../../api/schemas.ts';
import { warningsOf } from '../../api/warnings/cluster-warnings.ts';
import { failuresText, utcMinute } from '../../api/warnings/https-warnings.ts';
import type { KnownCluster } from '../../api/warnings/warning-types.ts';
import { authority } from '../../net/address.ts';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';
import { printJson, printLine, watchedTerminal } from '../terminal/output.ts';
import type { AdvertisedInstances } from '../tracker-client/advertised-instances.ts';
import { announceLines } from '../tracker-client/announce-lines.ts';
import { askApi, ownTokens } from '../tracker-client/api-client.ts';
import { clusterLines, warningText } from '../tracker-client/cluster-lines.ts';
import { mayBeHere } from '../tracker-client/local-instance.ts';
import { PAGES_PATH, pagesLink } from '../tracker-client/pages-link.ts';
import { areNamesakes, findRelatedCluster } from '../tracker-client/related-cluster.ts';
import { warningLines } from '../tracker-client/warning-lines.ts';
import { pastEvents } from './cluster-events.ts';
import { adviceLines, stallAdvice } from './stall-advice.ts';
import { lastMasterChange, type MasterChange, whyLines } from './why-master.ts';

interface ShowOptions {
  /** Undefined if the user has named the instance. */
  readonly advertised?: AdvertisedInstances | undefined;
  readonly why?: boolean;
  readonly json?: boolean;
}

/**
 * Prints the cluster's part of `status`.
 * @param found the instance that the user has named, or that has answered the search
 * @param local an instance on this machine, if the search has found one elsewhere
 * @param more further fields of the JSON object
 */
export async function printCluster(
  { advertised, why, json }: ShowOptions,
  found: TrackerAddress,
  local: TrackerAddress | undefined,
  more: object = {},
): Promise<void> {
  const { tracker, cluster, isOwn } =
    (local && (await strayInstance(local, advertised, found))) ?? (await describe(found, advertised));
  const warnings = warningsOf(cluster, formatTracker(tracker));
  const events = why ? await pastEvents(tracker) : [];
  const change = lastMasterChange(events);
  const stalls = stallAdvice(events, Date.now());
  if (json) {
    printJson({
      ...cluster,
      warnings: warnings.map(warningText),
      ...(why && { why: change ? change.steps : [], stalls: stalls ?? null }),
      ...more,
    });
    return;
  }
  for (const line of clusterLines(cluster)) printLine(line);
  if (watchedTerminal()) for (const line of await signInLines(local ?? tracker)) printLine(line);
  if (cluster.https) for (const line of httpsLines(cluster.https)) printLine(line);
  const { announceUrls } = cluster;
  const isReplaced = warnings.some(({ kind }) => kind === 'replaced');
  if (!isReplaced) for (const line of ['', ...announceLines(announceUrls)]) printLine(line);
  if (warnings.length > 0) printLine();
  // The command is for this machine only if the instance runs here.
  const lines = warnings.flatMap((each) => (isOwn ? warningLines(each) : [`warning: ${warningText(each)}`]));
  for (const line of lines) printLine(line);
  if (why) for (const line of explanation(cluster, change)) printLine(line);
  if (stalls) for (const line of ['', ...adviceLines(stalls)]) printLine(line);
}

interface Described {
  readonly tracker: TrackerAddress;
  readonly cluster: KnownCluster;
  /** Whether the instance runs on this machine, and the user has not named it. */
  readonly isOwn: boolean;
}

async function describe(
  tracker: TrackerAddress,
  advertised?: AdvertisedInstances,
  found?: TrackerAddress,
): Promise<Described> {
  const cluster = await askApi(tracker, '/api/v1/cluster', ClusterSchema);
  const isOwn = advertised !== undefined && mayBeHere(tracker.host);
  const related = isOwn ? await findRelatedCluster(cluster, tracker, advertised, found) : undefined;
  return { tracker, cluster: { ...cluster, otherCluster: related ?? cluster.otherCluster }, isOwn };
}

/** Describes this machine's instance if an old and a new cluster both run, or if the master that answers is of another one. */
async function strayInstance(
  local: TrackerAddress,
  advertised: AdvertisedInstances | undefined,
  found: TrackerAddress,
): Promise<Described | undefined> {
  // The master's reply is still worth showing.
  const own = await describe(local, advertised, found).catch(() => undefined);
  const hasRelatedCluster = own?.cluster.otherCluster?.relation !== undefined;
  return hasRelatedCluster || (await areNamesakes(local, found)) ? own : undefined;
}

/** Only the user of an instance gets its link. */
async function signInLines(instance: TrackerAddress): Promise<string[]> {
  const own = await ownTokens(instance);
  return own === undefined ? [] : ['', `Cluster pages: ${pagesLink(instance, own.operatorToken, PAGES_PATH)}`];
}

function httpsLines(https: Https): string[] {
  const lines = ['', `Certificate of the answering instance: valid until ${utcMinute(https.expiresAt)}`];
  return https.failedHandshakes === 0 ? lines : [...lines, failuresText(https)];
}

function explanation({ self, members }: KnownCluster, change: MasterChange | undefined): string[] {
  if (change === undefined) return ['', 'This instance has not known a master since it started.'];
  const lines = ['', 'The last change of the master:', ...whyLines(change)];
  const master = members.find(({ id }) => id === change.master.member?.id);
  if (master === undefined || master.id === self || !master.alive) return lines;
  const { name, address, clientPort } = master;
  return [...lines, '', `${name} knows every step of its election: add --tracker ${authority(address, clientPort)}`];
}
