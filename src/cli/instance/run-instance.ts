import { setTimeout as pause } from 'node:timers/promises';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { CertificateFiles } from '../../api/tls/certificate-files.ts';
import type { Api, ApiOptions } from '../../api/tracker/server.ts';
import { isLoopback, isWildcard } from '../../net/address.ts';
import { loadNative } from '../../net/platform.ts';
import { runFileIn } from '../../net/run-file.ts';
import { expandWildcards, FOLLOW_MS } from '../../net/wildcard-hosts.ts';
import type { Logger } from '../../runtime/logger.ts';
import { startTracker } from '../../tracker/start-tracker.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { CommandError, EXIT_DONE, EXIT_FAILED } from '../command-error.ts';
import { exitNow, guardExit } from '../exit-now.ts';
import { stopSignal } from '../stop-signal.ts';
import { openLog } from '../terminal/log.ts';
import { checkOptions } from './checked-options.ts';
import { folderOfTracker } from './instance-folders.ts';
import { dataFolderOf, hostsOf, memberPortOf, type SingleInstanceOptions } from './instance-options.ts';
import { OperatorFiles } from './operator-files.ts';
import { ownTokens, storeTokens } from './own-tokens.ts';
import { publishInstance } from './publish-instance.ts';
import { Reload } from './reload.ts';
import { noticeReplacement } from './replaced-notice.ts';
import { resolveConfiguration } from './resolve-configuration.ts';
import { reportInstance } from './service-report.ts';

/** A running instance, for the command that shows it. */
export interface RunningInstance {
  readonly tracker: Tracker;
  readonly cluster: string;
  readonly name: string;
  readonly dataDir: string;
  readonly operatorToken: string;
  /** For HTTPS, if it is served. */
  readonly certificate: CertificateFiles | undefined;
  readonly options: Pick<SingleInstanceOptions, 'listen' | 'redirectUrl'>;
}

/**
 * Runs one instance in this process until SIGINT or SIGTERM, or until the IPC channel to the parent process closes.
 * @param show called once the instance answers clients
 * @throws {CommandError} if the instance cannot start, or fails later
 */
export async function runInstance(
  options: SingleInstanceOptions,
  command: CommandUnknownOpts,
  show: (instance: RunningInstance) => void,
): Promise<void> {
  const reload = new Reload(options);
  let operatorFiles: OperatorFiles | undefined;
  const signalled = stopSignal(() => {
    operatorFiles?.refresh();
    void reload.ask();
  });
  let serves = false;
  // An instance that does not serve yet can simply exit; its files survive any end.
  void signalled.then(() => {
    if (!serves) void exitNow(EXIT_DONE);
  });
  const logger = openLog(options.logLevel, 'instance');
  const dataDir = options.data === undefined ? folderOfTracker(dataFolderOf(options)) : dataFolderOf(options);
  const files = await checkOptions(options, command);
  operatorFiles = await OperatorFiles.read(options);
  for (const warning of operatorFiles.warnings) logger.warn(warning);
  await waitForNetwork(options, logger);
  const tokens = ownTokens(dataDir);
  const { operatorToken } = tokens;
  const start = { command, files, folder: dataDir, logging: logger.settings, operatorToken };
  const { configuration, api: apiSettings } = resolveConfiguration(options, start);
  const { cluster, name } = configuration.member;
  const { certificate } = files;
  (await loadNative(() => import('../../net/linux/malloc-thresholds.ts')))?.fixMallocThresholds();
  await guardExit();
  logger.info(`starting ${name} of cluster ${cluster} with its data in ${dataDir}`);
  const tracker = await startTracker(configuration).catch((error: unknown) => {
    throw startError(error as NodeJS.ErrnoException, options, dataDir);
  });
  await storeTokens(tokens, tracker, logger);
  const api = await startApiOrClose(tracker, {
    ...apiSettings,
    logger: logger.scoped('api'),
    run: { token: tokens.runToken, file: runFileIn(dataDir) },
    certificate,
    handshakes: configuration.https?.handshakes,
  });
  await operatorFiles.begin(tracker, logger);
  const published = await publishInstance(tracker, options.group, logger);
  serves = true;
  reload.begin({ logger, tracker, api, certificate }, files);
  show({ tracker, cluster, name, dataDir, operatorToken, certificate, options });
  noticeReplacement(tracker, logger);
  const reportStop = await reportInstance(tracker, logger);
  const failure = await Promise.race([signalled, tracker.stopped]);
  logger.info(failure === undefined ? 'stopping on request' : `stopping: ${failure.message}`);
  reportStop();
  operatorFiles.close();
  published.close();
  await api.close();
  try {
    await tracker.close();
  } catch (error) {
    // Exit only after the error has been reported.
    setImmediate(() => void exitNow(EXIT_FAILED));
    throw error;
  }
  logger.info('stopped');
  if (failure !== undefined) throw instanceError(failure);
}

/** Waits while 0.0.0.0 stands only for loopback although others must connect. A new instance would found a cluster of its own. */
async function waitForNetwork({ host = [], advertise }: SingleInstanceOptions, logger: Logger): Promise<void> {
  const isLocal = advertise === undefined || advertise.host === 'localhost' || isLoopback(advertise.host);
  const wildcard = host.find(isWildcard);
  const isOffline = () => expandWildcards(host).every(isLoopback);
  if (isLocal || wildcard === undefined || !isOffline()) return;
  logger.warn(`this machine has no address yet on which others could connect (--host ${wildcard}); waiting for one`);
  while (isOffline()) await pause(FOLLOW_MS);
}

async function startApiOrClose(tracker: Tracker, options: ApiOptions): Promise<Api> {
  try {
    // The libraries of the API take longer to load than the tracker itself. The tracker already serves clients meanwhile.
    const { startApi } = await import('../../api/tracker/server.ts');
    return await startApi(tracker, options);
  } catch (error) {
    await tracker.close();
    throw error;
  }
}

/** Adds to an error which option to change: the parts of an instance do not know the options. */
function startError(error: NodeJS.ErrnoException, options: SingleInstanceOptions, dataDir: string): Error {
  const { port } = options;
  if (error.name === 'ListenError') return error;
  if (error.code === 'EACCES' && error.path === undefined && port > 0 && port < 1_024) {
    return new CommandError(
      'EACCES',
      `port ${port} needs the capability CAP_NET_BIND_SERVICE (see docs/operating/service.md); or choose another with --port`,
      { cause: error },
    );
  }
  if (error.code === 'EADDRINUSE') {
    const [option, taken] =
      error.name === 'TransportError' ? ['--member-port', memberPortOf(options)] : ['--port', port];
    return new CommandError(
      'EADDRINUSE',
      `port ${taken} is already in use by another program or instance; choose another with ${option} (0 picks a free one), or stop that program`,
      { cause: error },
    );
  }
  if (error.code === 'EADDRNOTAVAIL') {
    return new CommandError(
      'EADDRNOTAVAIL',
      `this machine does not have all of these addresses: ${hostsOf(options).join(', ')}; give only its own with --host`,
      { cause: error },
    );
  }
  if (error.code === 'LOG_GAP') {
    return new CommandError('LOG_GAP', `cannot use the data folder ${dataDir}: ${error.message}`, { cause: error });
  }
  return error;
}

function instanceError(reason: Error & { code?: unknown }): Error {
  // Without a code it is a bug, which is reported with its stack.
  if (typeof reason.code !== 'string') return reason;
  return new CommandError(reason.code, `the instance stopped: ${reason.message}`, { cause: reason });
}
