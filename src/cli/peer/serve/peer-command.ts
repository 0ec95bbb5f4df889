import { homedir, hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { publishToken } from '../../../api/access/local-token.ts';
import { newToken } from '../../../api/access/tokens.ts';
import { leaveNote } from '../../../api/peer/client/peer-note.ts';
import { type PeerApi, startPeerApi } from '../../../api/peer/peer-server.ts';
import type { RemoteOptions } from '../../../api/peer/remote/remote-listener.ts';
import { KEY_VARIABLE, type MemberKey } from '../../../cluster/transport/member-key.ts';
import { authority } from '../../../net/address.ts';
import type { Logger } from '../../../runtime/logger.ts';
import {
  lastingFolder,
  machineSubfolder,
  reserveMachineFolder,
} from '../../../sharing/base/data-folder/peer-folder.ts';
import { PeerError } from '../../../sharing/base/peer-error.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { openPeer } from '../../../sharing/items/open-peer.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped } from '../../options/configuration.ts';
import {
  ALLOW_HOST,
  DEFAULT_API_PORT,
  folderList,
  hostNames,
  listeningAddresses,
  machineNames,
  port,
} from '../../options/option-values.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import type { PeerListening } from '../../processes/peer-process.ts';
import { serviceReporter } from '../../processes/service-reporter.ts';
import { stopSignal } from '../../stop-signal.ts';
import { openLog } from '../../terminal/log.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { returnFreedMemory } from '../freed-memory.ts';
import { LINK_PORT, linkHost, peerOptionsOf, peerRunningCommand } from '../peer-options.ts';
import { notedSettings, type PeerSettings, peerSettings } from '../peer-settings.ts';
import { describePeer, identityLines } from '../running/peer-description.ts';
import { settingsLines } from '../running/settings-line.ts';
import { secretPaths } from '../secret-paths.ts';
import { seedRatioOption, seedTimeOption } from '../seeding-options.ts';
import { keyHints, keyOverruledBy, sendingKey, withoutKeyOption } from '../sending-key.ts';
import { optionsFor } from '../setting-flags.ts';
import { renamedLines, warningOf } from '../view/peer-warning.ts';
import { defaultDownloadFolders } from './download-folders.ts';
import { PeerReporter } from './peer-reporter.ts';
import { remotePagesOf } from './remote-pages.ts';
import { clientSettings, type PeerStart, startSettings } from './start-settings.ts';

const otherProcess = () => import('./other-process.ts');

const FOR_ALL_ITEMS = 'For each item without limits of its own';

function declare() {
  return peerRunningCommand('peer')
    .description('Share and download files in the browser or through an API; everything resumes after a restart')
    .option(
      '--background',
      'Start the peer and return; its options are kept for later starts in the background. Works only on the command line',
    )
    .option('--fresh', 'Forget the saved settings, except the name. With --background, also forget the kept options')
    .option(
      '--api-port <n>',
      'Port of the pages and the API on 127.0.0.1; 0 picks a free one, and so does the default if it is taken',
      port,
      DEFAULT_API_PORT,
    )
    .option(
      '--api-host <address>',
      'Also serve the pages to other machines, by HTTPS at this IP address and after a login; may be repeated; 0.0.0.0 stands for all IPv4 addresses, including later ones. First set a password with `swarmkeeper password`',
      listeningAddresses,
    )
    .option('--tls-cert <file>', 'Certificate with its chain (PEM) for --api-host (default: one that the peer creates)')
    .option('--tls-key <file>', 'Private key of that certificate (PEM)')
    .option(
      '--downloads <folder>',
      'Download folder; may be repeated. The first is the default, and the pages offer the others (default: your Downloads, Music, Pictures and Videos folders, or "downloads" in the --data folder if you give one)',
      folderList,
    )
    .option(
      '--share-folder <folder>',
      'Let the pages browse this folder and share from it, and from nowhere else but downloads and uploads (default: your home folder, and any path that you type)',
    )
    .option(
      '--upload-folder <folder>',
      'Folder for files that you drop on the pages (default: "uploads" in the --data folder)',
    )
    .option(
      '--label <name>',
      'Name of a group of machines that this one belongs to, such as a room, for `send` and `share --to`; may be repeated',
      machineNames,
    )
    .option(
      '--key-file <file>',
      `Key for sending (or set ${KEY_VARIABLE}), not the key of the tracker: accept what its holders send with \`send\` or \`share --to\`. Without one, you are asked. With --background, it is saved for all commands`,
    )
    .addOption(withoutKeyOption())
    .addOption(seedRatioOption(FOR_ALL_ITEMS))
    .addOption(seedTimeOption(FOR_ALL_ITEMS))
    .option('--link-port <n>', LINK_PORT, port)
    .option('--allow-host <name>', ALLOW_HOST, hostNames)
    .addHelpText(
      'after',
      '\nThe port, download folders, labels, and rate and seeding limits are saved for every\nlater start. The pages show them under Settings.\n' +
        '\nExample:\n  swarmkeeper peer --downloads /srv/downloads --share-folder /srv/films',
    );
}

type DaemonOptions = OptionsOf<typeof declare>;

export function peerCommand() {
  return declare().action(async (options, command) => {
    const key = await sendingKey(options);
    // SWARMKEEPER_BACKGROUND is meant for `share`, `get` and `send`, and the peer that they start inherits it.
    if (isTyped('--background')) return await (await otherProcess()).startInBackground(options, command, key);
    const signalled = stopSignal();
    returnFreedMemory();
    const logger = openLog(options.logLevel, 'peer');
    const sharing = reserveMachineFolder(options.data);
    if (sharing) logger.warn(sharing);
    const data = lastingFolder(options.data);
    const machine = machineSubfolder(options.data);
    const remotePages = await remotePagesOf(options, command, data);
    const start = startSettings(peerSettings(command, null, 'given'), options.data);
    const { values } = start;
    const [downloads, ...otherFolders] =
      values.downloads.length > 0
        ? values.downloads
        : defaultDownloadFolders(data, options.data !== undefined, machine);
    const opening = peerOptionsOf(options, {
      keeps: 'everything',
      downloads,
      key,
      secretPaths: await secretPaths(options),
      logging: logger.settings,
    });
    const client = { ...opening.client, ...clientSettings(values) };
    const peer = await openPeer({ ...opening, client }).catch(async (error) => {
      if (error.code !== 'IN_USE') throw start.explain(error);
      throw await (await otherProcess()).alreadyRunning(error, options.data);
    });
    peer.onNotice((notice) => {
      const warning = warningOf(notice);
      if (warning && options.json) printJson(warning.json);
      if (warning) logger.warn(warning.text);
      else logger.info({ ...notice }, notice.type);
    });
    try {
      const remote = await remotePages?.();
      // Other machines and their firewalls know only the usual port.
      const takesAnyPort = command.getOptionValueSource('apiPort') === 'default' && remote === undefined;
      const settingsWith = (key: MemberKey | null) => peerSettings(command, key, 'all');
      await serve(peer, options, { start, otherFolders, remote, takesAnyPort, settingsWith, logger, signalled });
    } catch (error) {
      throw start.explain(error as Error);
    } finally {
      await peer.close();
    }
  });
}

interface Serving {
  readonly start: PeerStart;
  /** The download folders besides the default one. */
  readonly otherFolders: readonly string[];
  readonly remote: RemoteOptions | undefined;
  /** Whether the pages move to a free port if theirs is taken, for example by the peer of another user. */
  readonly takesAnyPort: boolean;
  readonly settingsWith: (key: MemberKey | null) => PeerSettings;
  readonly logger: Logger;
  readonly signalled: Promise<undefined>;
}

/** Serves the pages and the API until the signal arrives, or the user stops the peer there. */
async function serve(peer: LocalPeer, options: DaemonOptions, serving: Serving): Promise<void> {
  const { start, otherFolders, remote, takesAnyPort, settingsWith, logger, signalled } = serving;
  const { apiPort, shareFolder, allowHost: allowHosts, json = false } = options;
  const data = lastingFolder(options.data);
  const reporter = new PeerReporter(json);
  for (const content of peer.contents) {
    reporter.following.know(content);
    reporter.wasTaken(content);
  }
  peer.on((event) => {
    if (event.type === 'following') reporter.following.update(event.content);
    reporter.stalls.onEvent(event);
    if (event.type === 'taken') reporter.wasTaken(event.content);
    if (event.type !== 'done') return;
    warnOfRenamed(peer, event.content.sha1, logger, json);
    reporter.hasArrived(event.content);
  });
  const service = await peer.serve({
    otherFolders,
    uploadFolder: resolve(options.uploadFolder ?? join(data, 'uploads')),
    shareFolder: shareFolder === undefined ? undefined : resolve(shareFolder),
    homeFolder: homedir(),
    surroundings: { host: options.host, interfaces: options.interface, localDiscovery: options.localDiscovery },
    machine: { name: hostname(), labels: start.values.labels },
    settings: start,
    keyOverruledBy: keyOverruledBy(options),
    onOffer: (offer) => reporter.offerWaits(offer),
    onCode: (incoming) => reporter.codeWaits(incoming),
  });
  const { downloads, uploads } = service.status;
  const token = newToken();
  const asked = Promise.withResolvers<void>();
  const links = { host: linkHost(options), port: options.linkPort, file: join(data, 'links.json') };
  const listen = (port: number): Promise<PeerApi> =>
    startPeerApi(peer, service, { port, token, allowHosts, remote, links, logger, onStop: asked.resolve }).catch(
      (cause) => {
        if (cause.code !== 'EADDRINUSE') throw cause;
        if (takesAnyPort && port !== 0) return listen(0);
        const message = `port ${port} is already in use by another program or peer; choose another with --api-port (0 picks a free one)`;
        throw new CommandError('EADDRINUSE', message, { cause });
      },
    );
  const api = await listen(apiPort);
  const withdrawToken = publishToken(token, [api.host], api.port);
  const report = await serviceReporter(logger);
  let withdrawNote: (() => Promise<void>) | undefined;
  try {
    saveOrWarn(start, logger);
    const note = () => {
      const { named, key, values } = service.settings;
      const inForce = { ...values, port: start.values.port, downloads: start.values.downloads };
      const noted = notedSettings({ ...settingsWith(key), ...optionsFor(inForce) });
      return { port: api.port, peerPort: peer.port, run: api.run, token, settings: noted, machine: named };
    };
    const updateNote = async () => {
      try {
        withdrawNote = await leaveNote(data, note());
      } catch (error) {
        // On a full disk, the user needs the pages to remove contents.
        logger.warn(`\`swarmkeeper list\` and other commands will not find this peer: ${(error as Error).message}`);
        // A command that read the old note could send without the key that it asks for.
        await withdrawNote?.();
      }
    };
    await service.settings.follow(updateNote);
    const description = describePeer({ ...note(), version: 1, pid: process.pid });
    const { url } = description;
    const remoteUrls = api.remoteHosts.map((host) => `https://${authority(host, api.port)}/`);
    const fingerprint = remote?.certificate.fingerprint ?? null;
    if (json) {
      printJson({
        event: 'listening',
        url,
        remoteUrls,
        fingerprint,
        apiPort: api.port,
        port: peer.port,
        pid: process.pid,
        data,
        downloads,
        uploads,
      } satisfies PeerListening);
    } else {
      const count = peer.contents.length;
      printLine(`The peer is running${count === 0 ? '' : ` with ${count} ${count === 1 ? 'content' : 'contents'}`}.`);
      printLine();
      printLine(`Share and download: ${url}`);
      if (remote !== undefined) {
        const later = `port ${api.port} by HTTPS, as soon as this machine has a network`;
        printLine(`From other machines: ${remoteUrls.join('  ') || later}`);
        printLine('If the browser warns you there, compare the SHA-256 fingerprint of the certificate:');
        printLine(`  ${fingerprint}`);
      }
      for (const line of identityLines(description)) printLine(line);
      for (const line of settingsLines(start.values)) printLine(line);
      printLine(`Downloads folder:   ${downloads}`);
      printLine(`Data folder:        ${data}`);
      printLine();
      for (const line of keyHints()) printLine(line);
      printLine('Press Ctrl-C to stop.');
    }
    reporter.begin(url);
    report({ READY: '1', STATUS: `Pages: http://${api.host}:${api.port}/` });
    await Promise.race([signalled, asked.promise]);
  } finally {
    report({ STOPPING: '1', STATUS: 'Stopping' });
    withdrawToken();
    await Promise.all([withdrawNote?.(), api.close()]);
  }
}

/** On a full disk, the user needs the pages to remove contents. */
function saveOrWarn(start: PeerStart, logger: Logger): void {
  try {
    start.save();
  } catch (error) {
    logger.warn(`cannot save the settings for the next start: ${(error as Error).message}`);
  }
}

/** Uses the log, because a service has no other output. */
function warnOfRenamed(peer: LocalPeer, sha1: string, logger: Logger, json: boolean): void {
  try {
    const files = peer.content(sha1).renamed;
    if (files.length > 0) for (const line of renamedLines(files)) logger.warn({ sha1 }, line);
    if (json) for (const file of files) printJson({ event: 'renamed', sha1, ...file });
  } catch (error) {
    // The content was removed meanwhile, or the peer is stopping.
    if (!(error instanceof PeerError)) throw error;
  }
}
