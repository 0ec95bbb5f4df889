import { join } from 'node:path';
import { waitingText } from '../../cluster/waiting-text.ts';
import { authority, isLoopback, isWildcard } from '../../net/address.ts';
import { OPERATOR_TOKEN_FILE } from '../options/access-tokens.ts';
import { printJson, printLine, watchedTerminal } from '../terminal/output.ts';
import { PAGES_PATH, pagesLink } from '../tracker-client/pages-link.ts';
import type { Listening } from './listening-line.ts';
import type { RunningInstance } from './run-instance.ts';

/** Tells programs that the instance is ready and where it listens. */
export function printListening({ tracker, cluster, name, dataDir }: RunningInstance): void {
  printJson({
    event: 'listening',
    clientPort: tracker.clientPort,
    memberPort: tracker.memberPort,
    pid: process.pid,
    cluster,
    name,
    hosts: [...tracker.clientHosts],
    data: dataDir,
    private: tracker.isPrivate,
  } satisfies Listening);
}

/** Tells people which tracker addresses to put into torrents and where the pages are. */
export function printWelcome(instance: RunningInstance): void {
  const { tracker, cluster, name, dataDir, operatorToken, certificate, options } = instance;
  printLine(`Instance ${name} of cluster ${cluster} is running.`);
  const { awaited = 0, members } = tracker.status();
  if (awaited > 0) printLine(`The instance is ${waitingText(awaited)}, or for a running cluster to join.`);
  if (!tracker.settings.member.mayFound && !members.some(({ voter }) => voter)) {
    printLine('The instance is waiting for the cluster of --member. To create a new cluster instead, add --expect.');
  }
  printLine();
  printLine('Tracker addresses for your torrents:');
  for (const host of tracker.clientHosts) printLine(`  ${announceUrls(host, tracker.clientPort).join('  or  ')}`);
  const more = (options.listen ?? []).filter(
    ({ host, port }) => port !== tracker.clientPort || !tracker.clientHosts.includes(host),
  );
  for (const { protocol, host, port } of more) {
    const url = `${protocol === 'udp' ? 'udp' : 'http'}://${isWildcard(host) ? `ANY-ADDRESS:${port}` : authority(host, port)}/announce`;
    printLine(`  ${url}`);
  }
  for (const host of certificate?.hosts ?? []) {
    printLine(`  https://${authority(host, tracker.clientPort)}/announce`);
  }
  if (tracker.isPrivate) {
    printLine('It is private: put /PASSKEY before /announce. `swarmkeeper users add NAME` makes a passkey.');
  }
  printLine();
  const address = { host: tracker.clientHosts[0], port: tracker.clientPort };
  printLine(
    `Cluster pages:  ${pagesLink(address, operatorToken, options.redirectUrl === undefined ? '/' : PAGES_PATH)}`,
  );
  if (!watchedTerminal()) printLine(`Admin token:    in ${join(dataDir, OPERATOR_TOKEN_FILE)}`);
  printLine(`Status as JSON: http://${authority(tracker.clientHosts[0], tracker.clientPort)}/api/v1/cluster`);
  printLine(`Data folder:    ${dataDir}`);
  printLine();
  printReach([...tracker.clientHosts, ...more.map(({ host }) => host)]);
  printLine('Press Ctrl-C to stop.');
}

/** Tells people how to serve other machines, if only this one can connect. */
export function printReach(hosts: readonly string[]): void {
  if (!hosts.every(isLoopback)) return;
  printLine(
    'Only this machine can connect. To serve others, add --host ADDRESS and --key-file FILE (see `swarmkeeper keygen`).',
  );
}

export function announceUrls(host: string, port: number): string[] {
  const at = authority(host, port);
  return [`udp://${at}/announce`, `http://${at}/announce`];
}
