import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile, rename, rm } from 'node:fs/promises';
import { join, parse, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pagesAddress } from '../../../api/access/local-token.ts';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { findPeer, type RunningPeer } from '../../../api/peer/client/find-peer.ts';
import { lastingFolder, peerFolder } from '../../../peer/control/peer-folder.ts';
import { makeFolder } from '../../../runtime/make-folder.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/private-files.ts';
import { CommandError } from '../../command-error.ts';
import { howItEnded } from '../../instance/child-command.ts';
import { ownCommand } from '../../own-program.ts';
import { type PeerSettings, settingArguments } from '../peer-settings.ts';
import { TransferView } from '../view/transfer-view.ts';
import { configurationPath, dataOfPeer, type WhichPeer } from './peer-data.ts';

/** The output of a peer that was started in the background, in its own folder. */
const LOG_FILE = 'peer.log';
const LOOK_MS = 100;
/** How long another process may hold the peer's folder without answering: it may be starting, or stopping. */
const IN_USE_MS = 30_000;
const IN_USE_PAUSE_MS = 1_000;

interface BackgroundOptions extends WhichPeer {
  readonly json?: boolean | undefined;
  readonly keyFile?: string | undefined;
}

/**
 * Connects to the user's peer, and starts it first if necessary. Runs `work`, and leaves the peer running.
 * @param wanted the options about the peer that the user gave
 * @throws {CommandError} OTHER_OPTIONS if the peer runs with other options; the error of a peer that cannot start
 */
export async function withBackgroundPeer(
  options: BackgroundOptions,
  wanted: PeerSettings,
  work: (peer: ConnectedPeer, view: TransferView, port: number) => Promise<void>,
): Promise<void> {
  const view = new TransferView(options.json === true);
  let running: RunningPeer | undefined;
  try {
    const data = await dataOfPeer(options);
    running = (await findPeer(data)) ?? (await startPeer({ ...options, data }, wanted, view));
    const { settings, pid, peerPort } = running.note;
    // Ignoring such an option could share with a network or a cluster that the user has ruled out.
    const others = Object.keys(wanted).filter((flag) => wanted[flag] !== settings[flag]);
    if (others.length > 0) {
      throw new CommandError(
        'OTHER_OPTIONS',
        `the running peer (process ${pid}) was not started with the same ${others.join(', ')}; leave that out, or stop the peer first`,
      );
    }
    await work(running.peer, view, peerPort);
  } finally {
    await running?.peer.close();
    view.close();
  }
}

async function startPeer(options: BackgroundOptions, wanted: PeerSettings, view: TransferView): Promise<RunningPeer> {
  const config = configurationPath(options);
  const args = [
    ...settingArguments(wanted, options.keyFile),
    ...(options.data === undefined ? [] : [`--data=${peerFolder(options.data)}`]),
    ...(config ? [`--config=${resolve(config)}`] : []),
  ];
  // The peer must not keep the current folder busy. But paths in a configuration file start there.
  const cwd = config ? process.cwd() : parse(process.cwd()).root;
  const endMs = performance.now() + IN_USE_MS;
  for (let port: string[] = []; ; ) {
    try {
      return await launch([...args, ...port], cwd, options.data, view);
    } catch (error) {
      const { code } = error as CommandError;
      // Commands find the peer on any port.
      if (code === 'EADDRINUSE' && port.length === 0) port = ['--api-port=0'];
      else if (code === 'IN_USE' && performance.now() < endMs) await sleep(IN_USE_PAUSE_MS);
      else throw error;
    }
    const other = await findPeer(options.data);
    if (other) return other;
  }
}

/** Starts `swarmkeeper peer` in a session of its own, so that it outlives this command and its terminal. */
async function launch(args: readonly string[], cwd: string, data: string | undefined, view: TransferView) {
  makeFolder(lastingFolder(data), PRIVATE_FOLDER);
  const log = join(lastingFolder(data), LOG_FILE);
  // Another command may be starting a peer too. Only the one that runs gets the name of the log.
  const attempt = `${log}.${process.pid}`;
  const output = await open(attempt, 'w', PRIVATE_FILE);
  try {
    const [file, words] = ownCommand(['peer', ...args, '--json']);
    const child = spawn(file, words, {
      cwd,
      stdio: ['ignore', output.fd, output.fd],
      detached: true,
      windowsHide: true,
    });
    child.unref();
    await once(child, 'spawn');
    for (;;) {
      await sleep(LOOK_MS);
      const { exitCode: code, signalCode: signal, pid } = child;
      if (code !== null || signal !== null) {
        const ended = new CommandError('NOT_STARTED', `the peer ended ${howItEnded({ code, signal })}`);
        throw errorIn(await readFile(attempt, 'utf8')) ?? ended;
      }
      const running = await findPeer(data);
      if (running === undefined) continue;
      if (running.note.pid !== pid) {
        // It would take over if the other one stopped.
        child.kill();
        return running;
      }
      await rename(attempt, log);
      const url = pagesAddress(`http://127.0.0.1:${running.note.port}/`, running.note.token);
      view.say([`Started a peer in the background (process ${pid}): ${url}`], { event: 'peer-started', pid, url, log });
      return running;
    }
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
