import type { FastifyPluginAsync } from 'fastify';
import { programVersion } from '../../../runtime/program-version.ts';
import type { DumpFormat } from '../../../tracker/db-manager/dumps/dump-formats.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { ApiError } from '../../api-errors.ts';
import type { Guard } from '../access/guard.ts';
import type { DumpSender } from './send-dump.ts';
import { STATS_MODES } from './stats-text.ts';

export interface StatsOptions {
  readonly path: string;
  /** Whether the lists of all contents are compressed also for clients that do not ask for it. */
  readonly isAlwaysGzipped: boolean;
  readonly dumps: DumpSender;
  readonly guard: Guard;
}

/** `GET /stats` as opentracker has it, for the monitoring and the scripts that operators already have. */
export function statsRoute(tracker: Tracker, options: StatsOptions): FastifyPluginAsync {
  const { path, isAlwaysGzipped, dumps, guard } = options;
  return async (app) => {
    app.get(path, { schema: { hide: true }, exposeHeadRoute: false }, async (request, reply) => {
      const query = new URLSearchParams(request.url.split('?')[1]);
      const mode = query.get('mode') ?? 'peer';
      const format = STATS_MODES.get(mode);
      if (format !== undefined) {
        const stats = {
          ...tracker.metrics(),
          trackerId: Number.parseInt(tracker.status().self.slice(0, 7), 16) || 0,
          version: programVersion(),
          uptimeSeconds: Math.floor(process.uptime()),
          fullScrapes: dumps.fullScrapes,
        };
        return reply.type('text/plain').send(format(stats));
      }
      if (mode === 'top10' || mode === 'top100') return dumps.send(request, reply, { format: mode });
      const wish = { format: dumpFormatOf(mode, query.get('format') ?? 'ben'), isGzipped: isAlwaysGzipped };
      const isFresh = guard.has(request, 'named-viewer') || guard.callerOf(request).origin.isHere;
      return dumps.send(request, reply, { ...wish, isFresh });
    });
  };
}

const LIST_FORMATS = new Map<string, DumpFormat>([
  ['ben', 'scrape'],
  ['txt', 'text'],
  ['txtp', 'textWithDownloads'],
  ['url', 'url'],
  ['bin', 'binary'],
]);

function dumpFormatOf(mode: string, name: string): DumpFormat {
  if (mode === 'statedump') return 'state';
  if (mode !== 'tpbs') {
    const modes = [...STATS_MODES.keys(), 'top10', 'top100', 'tpbs', 'statedump'];
    throw new ApiError(400, 'BAD_REQUEST', `there is no such mode; use one of ${modes.join(', ')}`);
  }
  const format = LIST_FORMATS.get(name);
  if (format !== undefined) return format;
  throw new ApiError(400, 'BAD_REQUEST', `there is no such format; use one of ${[...LIST_FORMATS.keys()].join(', ')}`);
}
