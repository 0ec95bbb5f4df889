import type { Https } from '../../api/cluster-schemas.ts';
import { type Cluster, ClusterSchema } from '../../api/schemas.ts';
import { failuresText, utcMinute } from '../../api/warnings/https-warnings.ts';
import { authority } from '../../net/address.ts';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';
import { printJson, printLine } from '../terminal/output.ts';
import { askApi } from '../tracker-client/api-client.ts';
import { clusterLines, clusterWarnings } from '../tracker-client/cluster-lines.ts';
import { pastEvents } from './cluster-events.ts';
import { adviceLines, stallAdvice } from './stall-advice.ts';
import { lastMasterChange, type MasterChange, whyLines } from './why-master.ts';

/** Prints the cluster's part of `status`. @param more further fields of the JSON object */
export async function printCluster(
  { why, json }: { readonly why?: boolean; readonly json?: boolean },
  tracker: TrackerAddress,
  more: object = {},
): Promise<void> {
  const cluster = await askApi(tracker, '/api/v1/cluster', ClusterSchema);
  const warnings = clusterWarnings(cluster, formatTracker(tracker));
  const events = why ? await pastEvents(tracker) : [];
  const change = lastMasterChange(events);
  const stalls = stallAdvice(events, Date.now());
  if (json) {
    printJson({
      ...cluster,
      warnings,
      ...(why && { why: change ? change.steps : [], stalls: stalls ?? null }),
      ...more,
    });
    return;
  }
  for (const line of clusterLines(cluster)) printLine(line);
  if (cluster.https) for (const line of httpsLines(cluster.https)) printLine(line);
  if (warnings.length > 0) printLine();
  for (const warning of warnings) printLine(`warning: ${warning}`);
  if (why) for (const line of explanation(cluster, change)) printLine(line);
  if (stalls) for (const line of ['', ...adviceLines(stalls)]) printLine(line);
}

function httpsLines(https: Https): string[] {
  const lines = ['', `Certificate of the answering instance: valid until ${utcMinute(https.expiresAt)}`];
  return https.failedHandshakes === 0 ? lines : [...lines, failuresText(https)];
}

function explanation({ self, members }: Cluster, change: MasterChange | undefined): string[] {
  if (change === undefined) return ['', 'This instance has not known a master since it started.'];
  const lines = ['', 'The last change of the master:', ...whyLines(change)];
  const master = members.find(({ id }) => id === change.master.member?.id);
  if (master === undefined || master.id === self || !master.alive) return lines;
  const { name, address, clientPort } = master;
  return [...lines, '', `${name} knows every step of its election: add --tracker ${authority(address, clientPort)}`];
}
