import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile, rm } from 'node:fs/promises';
import { join, parse, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { findPeer, type RunningPeer } from '../../../api/peer/client/find-peer.ts';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { renamePatiently } from '../../../runtime/files/rename-patiently.ts';
import { lastingFolder, peerFolder, reserveMachineFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import type { Settings } from '../../../sharing/base/settings.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped, variableFor } from '../../options/configuration.ts';
import { ownCommand } from '../../own-program.ts';
import { howItEnded } from '../../processes/child-command.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { KEY_FLAG, type PeerSettings, settingArguments } from '../peer-settings.ts';
import type { KeyOptions } from '../sending-key.ts';
import { SETTING_FLAGS, settingsIn } from '../setting-flags.ts';
import { TransferView } from '../view/transfer-view.ts';
import { type KeptOptions, NOTHING_KEPT, readKeptOptions, stillKept } from './kept-options.ts';
import { configurationPath, dataOfPeer, stopCall } from './peer-data.ts';
import { describePeer } from './peer-description.ts';
import { settingsLines } from './settings-line.ts';

/** The output of a peer that was started in the background, in its own folder. */
const LOG_FILE = 'peer.log';
const LOG_FLAG = '--log-level';
const POLL_MS = 100;
/** How long another process may hold the peer's folder without answering: it may be starting, or stopping. */
const IN_USE_MS = 30_000;
const IN_USE_PAUSE_MS = 1_000;
/** Enough for a peer with many contents to migrate and open them on a slow disk. */
const LONGEST_START_MS = 10 * 60_000;

interface BackgroundOptions extends KeyOptions {
  readonly json?: boolean | undefined;
  /** Whether to forget the kept options and the saved settings. */
  readonly fresh?: boolean | undefined;
  /** Ends the wait for a new peer. A command that handles SIGTERM itself must give it. */
  readonly signal?: AbortSignal | undefined;
}

/** The user's peer. `kept` is set only if it was not running before. */
interface BackgroundPeer extends RunningPeer {
  readonly kept?: KeptOptions;
}

/**
 * Connects to the user's peer, and starts it first if necessary. Runs `work`, and leaves the peer running.
 * @param wanted the options about the peer that the user gave
 * @throws as `backgroundPeer`
 */
export async function withBackgroundPeer(
  options: BackgroundOptions,
  wanted: PeerSettings,
  work: (peer: ConnectedPeer, view: TransferView, port: number) => Promise<void>,
): Promise<void> {
  const view = new TransferView(options.json === true);
  let running: RunningPeer | undefined;
  try {
    running = await backgroundPeer(options, wanted, view);
    await work(running.peer, view, running.note.peerPort);
  } finally {
    await running?.peer.close();
    view.close();
  }
}

/**
 * Connects to the user's peer, and starts it first if necessary.
 * @throws {CommandError} OTHER_OPTIONS if the peer runs with other options; as `findPeer`; the error of a peer that
 *   cannot start
 */
export async function backgroundPeer(
  options: BackgroundOptions,
  wanted: PeerSettings,
  view: TransferView,
): Promise<BackgroundPeer> {
  const data = await dataOfPeer(options);
  const running: BackgroundPeer = (await findPeer(data)) ?? (await startPeer({ ...options, data }, wanted, view));
  try {
    requireSameOptions(running, wanted, { ...options, data }, view);
    // The peer has no terminal in which to say this.
    const notice = await running.peer.networkNotice();
    if (notice) view.warn(notice);
    return running;
  } catch (error) {
    await running.peer.close();
    throw error;
  }
}

/** @throws {CommandError} OTHER_OPTIONS */
function requireSameOptions(
  { note }: RunningPeer,
  wanted: PeerSettings,
  options: KeyOptions,
  view: TransferView,
): void {
  const { data } = options;
  const { settings, pid } = note;
  const differing = Object.keys(wanted).filter((flag) => wanted[flag].join(' ') !== (settings[flag] ?? ''));
  if (differing.includes(LOG_FLAG)) view.warn(`the running peer keeps its ${LOG_FLAG} until \`${stopCall(data)}\``);
  // Ignoring any other option could share with a network or a cluster that the user has ruled out.
  const others = differing.filter((flag) => flag !== LOG_FLAG);
  if (others.length === 0) return;
  const names = others.map((flag) => (flag === KEY_FLAG ? 'key' : flag)).join(', ');
  const isKeyless = others.includes(KEY_FLAG) && !settings[KEY_FLAG] && options.keyFile === undefined;
  const onPages = others.every((flag) => SETTING_FLAGS.has(flag)) ? ', change it under Settings on its pages' : '';
  const advice = `${isKeyless ? 'add --without-key' : 'leave that out'}${onPages}, or run \`${stopCall(data)}\` first`;
  const message = `the running peer (process ${pid}) was not started with the same ${names}; ${advice}`;
  throw new CommandError('OTHER_OPTIONS', message);
}

async function startPeer(
  options: BackgroundOptions,
  wanted: PeerSettings,
  view: TransferView,
): Promise<BackgroundPeer> {
  const { data, keyFile, withoutKey } = options;
  const notice = reserveMachineFolder(data);
  if (notice) view.warn(notice);
  const kept = options.fresh ? NOTHING_KEPT : await readKeptOptions(data);
  const file = configurationPath(options);
  const config = file ? { file: resolve(file) } : kept.config;
  const configArgs = config ? [`--config=${config.file}`] : [];
  const keptArgs = settingArguments(stillKept(kept, wanted));
  const earlier = formatCommand([...keptArgs, ...(file ? [] : configArgs)]);
  const passed = passedOn(wanted);
  // The peer finds a saved key itself, and inherits one that is in the environment.
  const args = [
    ...keptArgs,
    ...settingArguments(passed.options),
    ...(options.fresh ? ['--fresh'] : []),
    ...(keyFile === undefined ? [] : [`${KEY_FLAG}=${resolve(keyFile)}`]),
    ...(withoutKey ? ['--without-key'] : []),
    ...(data === undefined ? [] : [`--data=${peerFolder(data)}`]),
    ...configArgs,
  ];
  const { variables } = passed;
  const launching = { args, variables, data, view, signal: options.signal, needsItsPort: '--api-port' in wanted };
  const running = await launchWithRetries(launching).catch((cause: CommandError) => {
    if (earlier === '' || cause.code === 'INTERRUPTED') throw cause;
    const advice = `It had its earlier options, ${earlier}; \`swarmkeeper peer --background --fresh\` drops them`;
    throw new CommandError(cause.code, `${cause.message}. ${advice}`, { cause });
  });
  if (!running.isNew) return running;
  if (earlier !== '')
    view.say([`It keeps its earlier options: ${earlier}`], { event: 'options-kept', options: earlier });
  for (const line of settingsLines(notedValues(running.note))) view.hint(line);
  if (kept.hadKeyVariable && keyFile === undefined && !process.env[KEY_VARIABLE] && !withoutKey) {
    view.warn(`your peer no longer has the key that it got from ${KEY_VARIABLE}; \`swarmkeeper key FILE\` saves a key`);
  }
  return { ...running, kept };
}

/**
 * The peer saves the settings on its command line, so it gets only typed ones there, and the others as variables. A
 * list can only come from the table `[peer]`, which the peer reads itself.
 */
function passedOn(wanted: PeerSettings): { options: PeerSettings; variables: Record<string, string> } {
  const options: Record<string, readonly string[]> = {};
  const variables: Record<string, string> = {};
  for (const [flag, values] of Object.entries(wanted)) {
    if (isTyped(flag) || !SETTING_FLAGS.has(flag)) options[flag] = values;
    else if (values.length === 1) variables[variableFor(flag.slice('--'.length))] = values[0];
  }
  return { options, variables };
}

function notedValues({ settings }: RunningPeer['note']): Partial<Settings> {
  return settingsIn(Object.fromEntries(Object.entries(settings).map(([flag, text]) => [flag, [text]])));
}

interface Launching {
  readonly args: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  readonly data: string | undefined;
  readonly view: TransferView;
  readonly signal: AbortSignal | undefined;
  /**
   * Whether this command named the port of the pages. Otherwise any port will do, because commands find the peer there.
   */
  readonly needsItsPort: boolean;
}

/** `isNew` is false if another command was faster. */
type Launched = RunningPeer & { readonly isNew?: true };

async function launchWithRetries(launching: Launching): Promise<Launched> {
  const endMs = performance.now() + IN_USE_MS;
  for (let port: string[] = []; ;) {
    try {
      return await launch({ ...launching, args: [...launching.args, ...port] });
    } catch (error) {
      const { code } = error as CommandError;
      if (code === 'EADDRINUSE' && port.length === 0 && !launching.needsItsPort) port = ['--api-port=0'];
      else if (code === 'IN_USE' && performance.now() < endMs) await sleep(IN_USE_PAUSE_MS);
      else throw error;
    }
    const other = await findPeer(launching.data);
    if (other) return other;
  }
}

/** Starts `swarmkeeper peer` in a session of its own, so that it outlives this command and its terminal. */
async function launch({ args, variables, data, view, signal }: Launching): Promise<Launched> {
  makeFolder(lastingFolder(data), PRIVATE_FOLDER);
  const log = join(lastingFolder(data), LOG_FILE);
  // Another command may be starting a peer too. Only the one that runs gets the name of the log.
  const attempt = `${log}.${process.pid}`;
  const output = await open(attempt, 'w', PRIVATE_FILE);
  try {
    const [file, words] = ownCommand(['peer', ...args, '--json']);
    const child = spawn(file, words, {
      // The peer must not keep the current folder busy.
      cwd: parse(process.cwd()).root,
      env: { ...process.env, ...variables },
      stdio: ['ignore', output.fd, output.fd],
      detached: true,
      windowsHide: true,
    });
    child.unref();
    await once(child, 'spawn');
    for (let waitedMs = 0; waitedMs < LONGEST_START_MS; waitedMs += POLL_MS) {
      await sleep(POLL_MS);
      if (signal?.aborted) {
        await renamePatiently(attempt, log);
        throw new CommandError('INTERRUPTED', `interrupted while your peer (process ${child.pid}) was starting`);
      }
      const { exitCode: code, signalCode, pid } = child;
      if (code !== null || signalCode !== null) {
        const ended = new CommandError('NOT_STARTED', `the peer ended ${howItEnded({ code, signal: signalCode })}`);
        throw errorIn(await readFile(attempt, 'utf8')) ?? ended;
      }
      const running = await findPeer(data);
      if (running === undefined) continue;
      if (running.note.pid !== pid) {
        // It would take over if the other one stopped.
        child.kill();
        return running;
      }
      await renamePatiently(attempt, log);
      const { url } = describePeer(running.note);
      view.say([`Started a peer in the background (process ${pid}): ${url}`], { event: 'peer-started', pid, url, log });
      view.hint(`\`${stopCall(data)}\` ends it.`);
      return { ...running, isNew: true };
    }
    await renamePatiently(attempt, log);
    const problem = `the peer (process ${child.pid}) has not started within ${LONGEST_START_MS / 60_000} minutes`;
    throw new CommandError('NOT_STARTED', `${problem}; its log is ${log}`);
  } finally {
    await output.close();
    await rm(attempt, { force: true });
  }
}

/** Returns the error that a peer printed as JSON. */
function errorIn(output: string): CommandError | undefined {
  const line = output.split('\n').findLast((each) => each.startsWith('{"event":"error"'));
  if (line === undefined) return undefined;
  const { code, message } = JSON.parse(line);
  return new CommandError(code, `cannot start the peer: ${message}`);
}
