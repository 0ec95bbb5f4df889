import { existsSync } from 'node:fs';
import { join } from 'node:path';
import fastifyStatic from '@fastify/static';
import type { FastifyInstance, FastifyPluginAsync, FastifyReply } from 'fastify';

export interface PagesOptions {
  /** `index.html` for the cluster pages, `peer.html` for the peer pages. */
  readonly entry: 'index.html' | 'peer.html';
  /** Folder with the built pages, for tests. */
  readonly root?: string | undefined;
}

/** Where `npm run build:web` puts the pages: next to the compiled program in a package, in dist/ in a checkout. */
const ROOTS = [join(import.meta.dirname, '../web'), join(import.meta.dirname, '../../dist/web')];
/** Files here have a hash of their content in the name, so browsers may cache them for ever. */
const ASSETS = '/assets/';
const YEAR_SECONDS = 365 * 24 * 60 * 60;

/**
 * Serves the pages at every path without a route of its own: the file with that name if there is one, otherwise the entry page,
 * whose scripts show the right view. Requests that do not accept HTML, and all paths below /api/, get 404 instead.
 */
export function pages(options: PagesOptions): FastifyPluginAsync {
  const { entry } = options;
  const root = options.root ?? ROOTS.find((each) => existsSync(join(each, entry))) ?? ROOTS.at(-1)!;
  return async (app: FastifyInstance) => {
    await app.register(fastifyStatic, {
      root,
      serve: false,
      preCompressed: true,
      cacheControl: false,
      // If the pages are not built, the reply says so.
      suppressWarning: true,
    });

    app.get('/*', { schema: { hide: true } }, async (request, reply) => {
      // Not parsed with `URL`, which would take a path that starts with two slashes for a host.
      const [pathname] = request.url.split('?', 1) as [string];
      if (pathname.startsWith('/api/')) return reply.callNotFound();
      if (isFile(pathname)) {
        reply.header('cache-control', pathname.startsWith(ASSETS) ? `max-age=${YEAR_SECONDS}, immutable` : 'no-cache');
        return reply.sendFile(pathname.slice(1));
      }
      const wantsPage = pathname === '/' || /\btext\/html\b/.test(request.headers.accept ?? '');
      if (!wantsPage) return reply.callNotFound();
      reply.header('cache-control', 'no-cache');
      if (!existsSync(join(root, entry))) return sendNotBuilt(reply);
      reply.header('content-security-policy', contentSecurityPolicy(entry));
      reply.header('referrer-policy', 'no-referrer');
      return reply.sendFile(entry);
    });
  };

  /** Returns whether the path is a file of the build. HTML is excluded: the entry page is served separately. */
  function isFile(pathname: string): boolean {
    return /^\/(assets\/)?[\w-]+(\.[\w-]+)*\.(js|css|svg|png)$/.test(pathname) && existsSync(join(root, pathname));
  }
}

function contentSecurityPolicy(entry: PagesOptions['entry']): string {
  // The cluster pages switch to other instances. Strangers get the same page, so the policy must not list their addresses.
  const connect = entry === 'index.html' ? '*' : "'self'";
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "media-src 'self'",
    `connect-src ${connect}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}

function sendNotBuilt(reply: FastifyReply): FastifyReply {
  return reply.status(503).type('text/plain; charset=utf-8').send(NOT_BUILT);
}

const NOT_BUILT = `The pages have not been built. Run \`npm run build:web\`, then reload this page.

The API works without them; /api/v1/openapi.json describes it.
`;
