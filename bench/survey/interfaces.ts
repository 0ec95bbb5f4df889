/** Makes jobs for the interfaces other than commands. */
import { waitOnPage } from '../../test/browser/browser.ts';
import type { Job, Rival } from './job.ts';
import type { Site, Timing } from './site.ts';

/** The least that an HTTP request can cost: the same client gets the same reply from a file. */
const SAME_REPLY: Rival = {
  name: 'nginx',
  before: 'cp "$OUT" "$WWW/reply-$n"',
  run: 'curl -fsS "$NGINX/reply-$n"',
  check: 'cmp "$OUT" "$WWW/reply-$n"',
};

/**
 * A request by curl to the server at `$URL`.
 * @param request such as `GET /api/v1/cluster`
 * @param body curl's arguments for the body
 */
export function route(server: string, request: string, check: string, body = ''): Job {
  const [method, path] = request.split(' ');
  return {
    through: 'route',
    name: `${server} ${request.replace('/api/v1', '').replaceAll('$', '')}`,
    run: `api ${method} "${path}" ${body}`,
    check,
    rival: SAME_REPLY,
  };
}

/** A first visit to a page of the server at `$URL`. The page is usable when it shows the text. */
export function page(server: string, path: string, text: string): Job {
  return { through: 'page', name: `${server} ${path.replaceAll('$', '')}`, run: (site) => visit(site, path, text) };
}

/** A whole program, from Node's start to its end. @param code finds the library as `library` */
export function program(name: string, code: string, check: string): Job {
  const imports = 'import * as library from "swarmkeeper"; const { env } = process;';
  return { through: 'library', name, run: `node --input-type=module -e '${imports} ${code}'`, check };
}

async function visit(site: Site, path: string, text: string): Promise<Timing> {
  const { URL: server, TOKEN: token } = site.variables;
  const url = server + site.expand(path) + (token ? `#token=${token}` : '');
  const isUsable = `document.body?.textContent.includes(${JSON.stringify(site.expand(text))})`;
  const browser = await site.browser();
  let wallMs = Number.NaN;
  await browser.visit('about:blank', { servers: [server] }, async (tab) => {
    const began = performance.now();
    await tab.goto(url, { waitUntil: 'commit' });
    await waitOnPage(tab, isUsable).catch(async (cause) => {
      throw new Error(`the page lacks "${text}", and shows: ${await tab.locator('body').textContent()}`, { cause });
    });
    wallMs = performance.now() - began;
  });
  return { wallMs };
}
