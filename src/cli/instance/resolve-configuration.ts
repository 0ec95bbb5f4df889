import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { startingRules } from '../../api/tracker/access/cluster-rules.ts';
import type { AccessSettings } from '../../api/tracker/access/member-rules.ts';
import { API_DEFAULTS, type ApiSettings } from '../../api/tracker/api-settings.ts';
import { newHandshakeCounts } from '../../net/tls/handshake-counts.ts';
import type { LogLevel, LogSettings } from '../../runtime/logger.ts';
import { ownResources } from '../../runtime/resources.ts';
import {
  type Configuration,
  DEFAULTS,
  type ServingSettings,
  type SourceLimits,
} from '../../tracker/base/configuration.ts';
import { defaultHttpsThreads, defaultServeThreads } from '../../tracker/threads/thread-count.ts';
import { NO_ORIGIN } from '../options/websocket-origins.ts';
import type { CheckedFiles } from './checked-options.ts';
import {
  followedListIn,
  hostsOf,
  instanceNameOf,
  type SingleInstanceOptions,
  sharedFlagsOf,
} from './instance-options.ts';
import { clientAddresses } from './launch/client-addresses.ts';
import { launchOfInstance } from './launch/instance-launch.ts';
import { mayFound } from './member-network.ts';

/** What a starting instance has found out beside its options. */
export interface Start {
  readonly command: CommandUnknownOpts;
  readonly files: CheckedFiles;
  readonly folder: string;
  readonly logging: LogSettings;
  readonly operatorToken: string;
}

/** Adds the defaults to the options, which the command line, the environment and the file have set together. */
export function resolveConfiguration(
  options: SingleInstanceOptions,
  { command, files, folder, logging, operatorToken }: Start,
): { configuration: Configuration; api: ApiSettings & AccessSettings } {
  const { cluster, replaceAfter, keepLog, tablesWait } = options;
  const { memoryBytes } = ownResources();
  const usualKeepLogBytes = Math.min(DEFAULTS.member.keepLogBytes, Math.floor(memoryBytes * KEPT_LOG_SHARE_OF_MEMORY));
  const { sourceLimits, access } = reloadableOf(options, files);
  const serving: ServingSettings = {
    intervalSeconds: options.interval,
    isPrivate: options.private ?? DEFAULTS.serving.isPrivate,
    announceUrls: options.announceUrl ?? DEFAULTS.serving.announceUrls,
    sourceLimits,
    publicAddresses: options.publicAddress ?? DEFAULTS.serving.publicAddresses,
    trustedProxies: options.trustedProxy ?? DEFAULTS.serving.trustedProxies,
  };
  const configuration: Configuration = {
    member: {
      cluster,
      name: instanceNameOf(options),
      folder,
      launch: launchOfInstance(
        command,
        { cluster, data: folder },
        clientAddresses(options, files.certificate),
        followedListIn(options),
      ),
      rules: startingRules(access, operatorToken, folder),
      network: files.network,
      etcd: files.etcd,
      expect: options.expect ?? DEFAULTS.member.expect,
      mayFound: mayFound(options),
      commit: options.commit ?? DEFAULTS.member.commit,
      electionTimeoutMs: options.electionTimeout ?? DEFAULTS.member.electionTimeoutMs,
      replaceAfterMs: replaceAfter === undefined ? DEFAULTS.member.replaceAfterMs : replaceAfter * 1_000,
      keepLogBytes: keepLog === undefined ? usualKeepLogBytes : keepLog * BYTES_PER_MIB,
    },
    listening: {
      hosts: hostsOf(options),
      port: options.port,
      moreAddresses: options.listen ?? DEFAULTS.listening.moreAddresses,
      group: options.group,
      serveThreads: options.serveThreads ?? defaultServeThreads(),
    },
    serving,
    storing: {
      tablesWaitMs: tablesWait === undefined ? DEFAULTS.storing.tablesWaitMs : tablesWait * 1_000,
      memoryBytes,
    },
    webSockets: {
      origins: options.websocketOrigin?.filter((origin) => origin !== NO_ORIGIN),
      socketsPerSource: options.addressSockets ?? DEFAULTS.webSockets.socketsPerSource,
    },
    keys: { key: files.key, secondKey: files.secondKey },
    https: files.certificate && {
      certificate: files.certificate.certificate,
      threads: options.serveThreads ?? defaultHttpsThreads(),
      handshakes: newHandshakeCounts(),
    },
    logging,
    sharedFlags: sharedFlagsOf(command),
  };
  const api: ApiSettings = {
    ...serving,
    peerPages: options.peerPages,
    hasFullScrape: options.fullScrape ?? API_DEFAULTS.hasFullScrape,
    statsPath: options.statsPath ?? API_DEFAULTS.statsPath,
    statsGzip: options.statsGzip ?? API_DEFAULTS.statsGzip,
    redirectUrl: options.redirectUrl,
  };
  return { configuration, api: { ...api, ...access } };
}

/**
 * Returns the settings that can change while an instance runs. The others are part of what the instances have agreed on,
 * or of how the threads were started. A restart costs clients only a few milliseconds.
 */
export function reloadableOf(
  options: SingleInstanceOptions,
  files: CheckedFiles,
): { logLevel: LogLevel; sourceLimits: SourceLimits; access: Required<AccessSettings> } {
  return {
    logLevel: options.logLevel,
    sourceLimits: {
      peers: options.addressPeers ?? DEFAULTS.serving.sourceLimits.peers,
      peersPerContent: options.addressPeersPerContent ?? DEFAULTS.serving.sourceLimits.peersPerContent,
    },
    access: {
      adminToken: files.adminToken,
      viewerToken: files.viewerToken,
      // Debian's opentracker shows its statistics to nobody unless it is told to, and switching must not open them.
      viewers: options.viewer ?? (options.opentrackerConfig === undefined ? undefined : []),
      allowHosts: options.allowHost,
    },
  };
}

const BYTES_PER_MIB = 1 << 20;
/** The log may grow to four times its size for a slow member. */
const KEPT_LOG_SHARE_OF_MEMORY = 1 / 32;
