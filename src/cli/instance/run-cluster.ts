import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Launch } from '../../api/launch-schemas.ts';
import { aboutOtherCluster, aboutSuccessor } from '../../api/warnings/other-cluster.ts';
import { FOUNDING_NOTICE } from '../../cluster/founding-notice.ts';
import { authority, isLoopback } from '../../net/address.ts';
import { readableLogLine } from '../../runtime/logger.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import { CommandError } from '../command-error.ts';
import { OPERATOR_TOKEN_FILE } from '../options/access-tokens.ts';
import { formatGroup } from '../options/option-values.ts';
import { type ChildEnd, howItEnded } from '../processes/child-command.ts';
import { PeerProcess } from '../processes/peer-process.ts';
import { stopSignal } from '../stop-signal.ts';
import { formatCommand } from '../terminal/format-command.ts';
import { LiveView } from '../terminal/live-view.ts';
import { printError, printJson, printLine, watchedTerminal } from '../terminal/output.ts';
import { announceLines } from '../tracker-client/announce-lines.ts';
import { warningText } from '../tracker-client/cluster-lines.ts';
import { pagesLink } from '../tracker-client/pages-link.ts';
import { warningLines } from '../tracker-client/warning-lines.ts';
import { type ClusterView, ClusterWatch } from './cluster-watch.ts';
import { InstanceProcess } from './instance-process.ts';
import { type Invitation, invitationLines, joiningCommand } from './lan-cluster.ts';
import { announceUrls } from './listening.ts';
import type { Listening } from './listening-line.ts';
import { storedOperatorToken } from './own-tokens.ts';
import { RelatedClusterWatch } from './related-cluster-watch.ts';
import { aboutUnusedRestores, removeMarks } from './restored-folders.ts';
import { warnOfInterval } from './short-interval.ts';
import { viewLines } from './view-lines.ts';

export interface ClusterPlan {
  readonly cluster: string;
  readonly group: MulticastGroup;
  /** The folder that contains the data of all instances. */
  readonly data: string;
  readonly instances: readonly InstancePlan[];
  readonly peer: PeerPlan | undefined;
  /** HOST:PORT of members on other machines, whose cluster the instances join. */
  readonly joins: readonly string[];
  /** Undefined without --lan. */
  readonly invitation: Invitation | undefined;
  /** How `up` was started. */
  readonly launch: Launch;
  /** The value of `--interval`, in seconds. */
  readonly interval: number;
  readonly json: boolean;
}

/** A peer to run beside the cluster, so that users of the cluster pages can share and download. */
export interface PeerPlan {
  /** Port of its pages; 0 picks a free one. */
  readonly apiPort: number;
  /** Arguments of `peer`, without `--api-port` and `--json`. */
  readonly args: readonly string[];
}

export interface InstancePlan {
  readonly name: string;
  /** Port for clients; 0 picks a free one. */
  readonly port: number;
  /** Arguments of `tracker`, without `--port` and `--json`. */
  readonly args: readonly string[];
}

const WATCH_MS = 500;
/** The user waits for the first master, so the instances are polled more often at the start. */
const FIRST_LOOKS = { count: 50, everyMs: 50 };
/** Instances that have not joined the cluster of another machine after this time need help. */
const JOINING_MS = 10_000;

/**
 * Runs each instance in a separate process until SIGINT or SIGTERM, and shows the state of the cluster. Instances that die are
 * reported but not restarted. The command ends when the last instance does, whether or not a peer is running.
 * @throws {CommandError} if an instance cannot start; ALL_ENDED when no instance is left
 */
export async function runCluster(plan: ClusterPlan): Promise<void> {
  await new ClusterRun(plan).run();
}

class ClusterRun {
  readonly #plan: ClusterPlan;
  readonly #view: LiveView | undefined;
  readonly #peer: PeerProcess | undefined;
  /** Empty until the peer has started or failed. */
  #instances: readonly InstanceProcess[] = [];
  #watch = new ClusterWatch([], { rates: false });
  #seen: ClusterView | undefined;
  #master: string | null = null;
  #stopping = false;
  /** Undefined without --lan, and until the instances run. */
  #relatedWatch: RelatedClusterWatch | undefined;
  #hasToldFounding = false;
  #hasToldOtherCluster = false;
  #toldUrls: readonly string[] = [];
  /** Ends that were already reported while other instances were running. */
  readonly #reported = new Set<ChildEnd>();

  constructor(plan: ClusterPlan) {
    this.#plan = plan;
    const terminal = plan.json ? undefined : watchedTerminal();
    this.#view = terminal && new LiveView(terminal);
    const { peer } = plan;
    this.#peer = peer && new PeerProcess({ ...peer, onLog: (line) => this.#log('peer', line) });
  }

  async run(): Promise<void> {
    const signalled = stopSignal();
    try {
      await Promise.race([this.#runOn(), signalled]);
    } finally {
      await this.#stop();
    }
    const unclean = this.#instances.find(({ end }) => end?.error !== undefined && !this.#reported.has(end));
    if (unclean) throw new CommandError(unclean.end!.error!.code, `${unclean.name}: ${unclean.end!.error!.message}`);
  }

  /** Runs until all instances have ended. @throws {CommandError} always */
  async #runOn(): Promise<void> {
    const unusedRestores = aboutUnusedRestores(this.#plan.launch);
    // The peer starts first, because the instances need the address of its pages.
    const peerPages = await this.#startPeer();
    if (this.#stopping) return;
    this.#launchInstances(peerPages === undefined ? [] : ['--peer-pages', new URL('/', peerPages).href]);
    await Promise.all(this.#instances.map((instance) => this.#start(instance)));
    removeMarks(this.#plan.launch);
    this.#welcome();
    warnOfInterval(this.#plan);
    for (const warning of unusedRestores) printError(`warning: ${warning}`);
    const { hosts, clientPort } = this.#instances[0].listening!;
    if (this.#plan.invitation) this.#relatedWatch = new RelatedClusterWatch({ host: hosts[0], port: clientPort });
    void this.#watchPeer();
    const ends = this.#instances.map(async (instance) => {
      const end = await instance.ended;
      this.#ended(instance, end);
      return end;
    });
    void this.#keepWatching();
    throw noneLeft(await Promise.all(ends));
  }

  #launchInstances(moreArgs: readonly string[]): void {
    this.#instances = this.#plan.instances.map(
      (each) =>
        new InstanceProcess({
          ...each,
          args: [...each.args, ...moreArgs],
          launch: this.#plan.launch,
          onLog: (line) => (line.includes(FOUNDING_NOTICE) ? this.#tellFounding() : this.#log(each.name, line)),
        }),
    );
    this.#watch = new ClusterWatch(this.#instances, { rates: this.#view !== undefined });
  }

  /** Returns the URL of the peer's pages, or undefined if there is no peer. */
  async #startPeer(): Promise<string | undefined> {
    try {
      const listening = await this.#peer?.ready;
      if (listening && this.#plan.json) printJson({ ...listening, event: 'peer-listening' });
      return listening?.url;
    } catch (error) {
      if (this.#stopping) return;
      const { code, message } = error as CommandError;
      const { apiPort } = this.#plan.peer!;
      const why =
        code === 'EADDRINUSE'
          ? `port ${apiPort} is already in use by another program or peer; choose another with --peer-port (0 picks a free one)`
          : message;
      this.#tell({ event: 'peer-failed', code, message: why }, `Continuing without a peer: ${why}`);
      return;
    }
  }

  async #watchPeer(): Promise<void> {
    if (this.#peer?.listening === undefined) return;
    const end = await this.#peer.ended;
    if (!this.#stopping) this.#tellEnd('peer-ended', this.#peer, end);
  }

  async #start(instance: InstanceProcess): Promise<void> {
    const listening = await instance.ready.catch((error: CommandError) => {
      throw new CommandError(error.code, `${instance.name} cannot start: ${error.message}`, { cause: error });
    });
    if (this.#plan.json) printJson(listening);
  }

  async #keepWatching(): Promise<void> {
    let warnAtMs = this.#plan.joins.length > 0 ? performance.now() + JOINING_MS : Number.POSITIVE_INFINITY;
    for (let looks = 0; !this.#stopping; looks++) {
      const seen = await this.#watch.look();
      const view = seen && (this.#relatedWatch?.complete(seen) ?? seen);
      if (this.#stopping) return;
      this.#tellMaster(view);
      if (view !== undefined) this.#tellOtherCluster(view);
      if (view !== undefined) this.#tellUrls(view);
      if (view !== undefined && performance.now() > warnAtMs) {
        warnAtMs = Number.POSITIVE_INFINITY;
        if (!view.members.some(({ voter }) => voter)) this.#tellNotJoined();
      }
      // The advice about awaited instances is for those who start each of them, and names an option of `tracker`.
      this.#view?.show(viewLines(this.#seen, view && { ...view, awaited: 0 }, this.#deadInstances(view)));
      this.#seen = view;
      const isStarting = this.#master === null && looks < FIRST_LOOKS.count;
      await sleep(isStarting ? FIRST_LOOKS.everyMs : WATCH_MS, undefined, { ref: false });
    }
  }

  /** Every founder logs the notice, but one line is enough. */
  #tellFounding(): void {
    if (this.#hasToldFounding) return;
    this.#hasToldFounding = true;
    const { cluster } = this.#plan;
    this.#tell({ event: 'founded', cluster }, `Created the new, empty cluster ${cluster}.`);
  }

  #tellNotJoined(): void {
    const message = `no cluster answers at ${this.#plan.joins.join(', ')}; check that it runs, that its key and --cluster are the same, and that its firewall admits that TCP port`;
    this.#tell({ event: 'not-joined', message }, `Still trying to join: ${message}`);
  }

  /** The live view shows all warnings anyway. */
  #tellOtherCluster(view: ClusterView): void {
    if (this.#view !== undefined || this.#hasToldOtherCluster) return;
    const replaced = aboutSuccessor(view);
    // A look may still show that the named cluster is a successor.
    const isRefused = view.otherCluster?.isNamed && !view.otherCluster.relation && this.#relatedWatch?.hasLooked;
    const [named] = isRefused ? aboutOtherCluster(view) : [];
    const warning = replaced ?? named;
    if (warning === undefined) return;
    this.#hasToldOtherCluster = true;
    const message = warningText(warning);
    this.#tell({ event: 'not-joined', message }, ...(replaced ? warningLines(replaced) : [`Cannot join: ${message}`]));
  }

  /** Prints the URLs of the whole cluster when they change, unless the welcome has already named them all. */
  #tellUrls({ announceUrls, master, otherCluster }: ClusterView): void {
    if (this.#plan.json || master === null || otherCluster?.relation === 'successor') return;
    if (announceUrls.every((url) => this.#toldUrls.includes(url))) return;
    this.#toldUrls = announceUrls;
    this.#print(['', ...announceLines(announceUrls), '']);
  }

  #deadInstances(view: ClusterView | undefined) {
    // The user may have restarted the instance by hand.
    const isBack = (instance: InstanceProcess) =>
      view?.members.some(({ id, alive }) => alive && id === this.#watch.idOf(instance)) ?? false;
    const dead = this.#instances.filter((instance) => instance.end !== undefined && !isBack(instance));
    // A peer that never started was reported then.
    const deadPeer = this.#peer?.listening !== undefined && this.#peer.end !== undefined ? [this.#peer] : [];
    return [...dead, ...deadPeer].map(({ name, commandLine }) => ({ name, command: formatCommand(commandLine) }));
  }

  #tellMaster(view: ClusterView | undefined): void {
    const master = view?.master ?? null;
    const name = view?.members.find(({ id }) => id === master)?.name ?? null;
    // An instance that joins knows the master's ID before its name.
    if (master === this.#master || (master !== null && name === null)) return;
    this.#master = master;
    const term = view?.term ?? null;
    this.#tell(
      { event: 'master', id: master, name, term },
      master === null ? 'There is no master at the moment.' : `${name} is the master now.`,
    );
  }

  #ended(instance: InstanceProcess, end: ChildEnd): void {
    if (this.#stopping) return;
    this.#reported.add(end);
    this.#tellEnd('ended', instance, end);
  }

  #tellEnd(event: string, { name, pid, commandLine }: InstanceProcess | PeerProcess, end: ChildEnd): void {
    const { code, signal, error } = end;
    const how = `${code === 0 ? 'stopped' : 'died'} (pid ${pid}, ended ${howItEnded(end)}${error ? `: ${error.message}` : ''})`;
    this.#tell(
      { event, name, pid, code, signal, message: error?.message ?? null, command: commandLine },
      `${name} ${how}. To restart it: ${formatCommand(commandLine)}`,
    );
  }

  #tell(event: object, ...lines: string[]): void {
    if (this.#plan.json) printJson(event);
    else this.#print(lines);
  }

  #print(lines: readonly string[]): void {
    for (const line of lines) {
      if (this.#view) this.#view.print(line);
      else printLine(line);
    }
  }

  #log(name: string, line: string): void {
    if (this.#view) this.#view.print(`${name}: ${readableLogLine(line)}`);
    else printError(this.#plan.json ? line : `${name}: ${readableLogLine(line)}`);
  }

  /**
   * Stops the peer first, so that it can tell the cluster that it leaves, then the slaves and finally the master. In this order
   * no new master is elected.
   */
  async #stop(): Promise<void> {
    this.#stopping = true;
    await this.#peer?.stop();
    const living = this.#instances.filter(({ end }) => end === undefined);
    const isMaster = (instance: InstanceProcess) =>
      this.#master !== null && this.#watch.idOf(instance) === this.#master;
    await Promise.all(living.filter((instance) => !isMaster(instance)).map((instance) => instance.stop()));
    await Promise.all(living.filter(isMaster).map((instance) => instance.stop()));
  }

  /** Prints the pages and the tracker addresses. For `npm start`, these lines and the live view must fit 24 rows of 80 columns. */
  #welcome(): void {
    const { cluster, data, joins, invitation, json } = this.#plan;
    const listening = this.#instances.map((each) => each.listening!);
    if (json && invitation) {
      const command = joiningCommand(invitation, listening[0]) ?? null;
      printJson({ event: 'lan', keyFile: invitation.keyFile ?? null, command, otherHosts: invitation.otherHosts });
    }
    if (json) return;
    const count = this.#instances.length;
    const counted = count === 1 ? '1 instance' : `${count} instances`;
    if (joins.length === 0) printLine(`Cluster ${cluster} is running with ${counted} on this machine.`);
    else printLine(`Joining cluster ${cluster} at ${joins.join(', ')} with ${counted} on this machine.`);
    const { hosts, clientPort } = listening[0];
    const peerPages = this.#peer?.listening?.url;
    const token = storedOperatorToken(listening[0].data);
    printLine(`Cluster pages:      ${pagesLink({ host: hosts[0], port: clientPort }, token)}`);
    if (!watchedTerminal()) printLine(`Admin token:        in ${join(listening[0].data, OPERATOR_TOKEN_FILE)}`);
    if (peerPages !== undefined) printLine(`Share and download: ${peerPages}`);
    printLine(`Data:               ${data}`);
    printLine('Tracker addresses for your torrents:');
    this.#printUrls(listening);
    if (hosts.every(isLoopback)) {
      const how = process.env.npm_lifecycle_event === 'start' ? 'run `npm start -- --lan`' : 'add --lan';
      printLine(`Only this machine can connect. To serve your network, ${how}.`);
    } else if (invitation) for (const line of ['', ...invitationLines(invitation, listening)]) printLine(line);
    printLine(`Press Ctrl-C to stop.${count === 1 ? '' : ' Kill one of the instances to see another take over.'}`);
  }

  #printUrls(instances: readonly Listening[]): void {
    const isPrivate = instances.some((each) => each.private);
    const urls = instances.map(({ hosts, clientPort }) =>
      isPrivate ? [`http://${authority(hosts[0], clientPort)}/PASSKEY/announce`] : announceUrls(hosts[0], clientPort),
    );
    for (const ofInstance of urls) printLine(`  ${ofInstance.join('  or  ')}`);
    this.#toldUrls = urls.flat();
    if (isPrivate) printLine('The tracker is private. `swarmkeeper users add NAME` makes a passkey.');
    else printLine(`  udp://${formatGroup(this.#plan.group)}/announce  (for clients that support multicast)`);
  }
}

function noneLeft(ends: readonly ChildEnd[]): CommandError {
  const error = ends.map((end) => end.error).find((each) => each !== undefined);
  if (ends.length === 1 && error) return error;
  return new CommandError(
    error?.code ?? 'ALL_ENDED',
    `all instances on this machine have ended${error ? ` (${error.message})` : ''}; no acknowledged data is lost, so start them again`,
  );
}
