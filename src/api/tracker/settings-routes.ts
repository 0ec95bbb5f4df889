import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { DEFAULT_LIMITS } from '../../cluster/consensus/config.ts';
import { authority } from '../../net/address.ts';
import { programVersion } from '../../runtime/program-version.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { pagesAddress } from '../access/local-token.ts';
import { SettingsSchema } from '../schemas.ts';
import type { ClusterRules } from './access/cluster-rules.ts';
import type { Guard } from './access/guard.ts';
import { joinCommandOf } from './join-command.ts';

export interface SettingsRoutesOptions {
  readonly guard: Guard;
  readonly rules: ClusterRules;
  readonly peerPages: string | undefined;
}

export function settingsRoutes(
  tracker: Tracker,
  { guard, rules, peerPages }: SettingsRoutesOptions,
): FastifyPluginAsyncZod {
  const startedAt = Math.round(Date.now() - process.uptime() * 1_000);
  const version = programVersion();
  const peerPagesFor = (request: FastifyRequest): string | null => {
    const { rights, origin } = guard.callerOf(request);
    if (peerPages === undefined || !origin.isHere) return null;
    // The address may contain the token of the peer.
    return rights === 'administrator' ? pagesAddress(peerPages) : peerPages;
  };
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/settings',
      schema: {
        operationId: 'getSettings',
        tags: ['cluster'],
        summary: 'Get the settings of this instance, and the command that adds another instance to its cluster',
        response: { 200: SettingsSchema },
      },
      handler: async (request) => {
        const { member, listening, serving, hasKey: key } = tracker.settings;
        const { name, cluster, network, etcd, expect, replaceAfterMs, electionTimeoutMs } = member;
        return {
          cluster,
          name,
          version,
          node: process.version,
          pid: process.pid,
          startedAt,
          hosts: [...tracker.clientHosts],
          clientPort: tracker.clientPort,
          memberPort: tracker.memberPort,
          group: formatGroup(listening.group),
          memberGroup: network.transport === 'lan' ? formatGroup(network.group ?? (await defaultMemberGroup())) : null,
          engine: etcd === undefined ? ('raft' as const) : ('etcd' as const),
          transport: network.transport,
          key,
          expect,
          intervalSeconds: serving.intervalSeconds,
          replaceAfterSeconds: replaceAfterMs / 1_000,
          electionTimeoutMs,
          limits: { voters: DEFAULT_LIMITS.voters, learners: DEFAULT_LIMITS.learners },
          joinCommand: joinCommandOf(tracker),
          mayWrite: guard.has(request, 'administrator'),
          tokenSet: rules.inForce.admin !== undefined,
          peerPages: peerPagesFor(request),
        };
      },
    });
  };
}

function formatGroup(group: MulticastGroup | undefined): string | null {
  return group === undefined ? null : authority(group.host, group.port);
}

/** Loads the members' transport on demand, because this thread does not need it otherwise. */
async function defaultMemberGroup(): Promise<MulticastGroup> {
  const lan = await import('../../cluster/transport/lan/lan-transport.ts');
  return { host: lan.DEFAULT_MEMBER_GROUP, port: lan.DEFAULT_MEMBER_GROUP_PORT };
}
