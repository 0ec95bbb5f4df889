import { pagesAddress } from '../../api/access/local-token.ts';
import { waitingText } from '../../cluster/waiting-text.ts';
import { authority, isLoopback, isWildcard } from '../../net/address.ts';
import { printJson, printLine } from '../terminal/output.ts';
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
export function printWelcome({ tracker, cluster, name, dataDir, certificate, options }: RunningInstance): void {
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
  printLine(
    `Cluster pages:  ${pagesUrl(tracker.clientHosts[0], tracker.clientPort, options.redirectUrl === undefined ? '/' : '/?pages')}`,
  );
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

/** Returns the URL at which a browser finds the pages of the cluster. */
export function pagesUrl(host: string, port: number, path = '/'): string {
  return pagesAddress(`http://${authority(host, port)}${path}`);
}

export function announceUrls(host: string, port: number): string[] {
  const at = authority(host, port);
  return [`udp://${at}/announce`, `http://${at}/announce`];
}
