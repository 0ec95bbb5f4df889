// The library's `openCatalogue`. It reaches an instance as the commands do, and prints nothing.

import type { Catalogue } from '../../api/publishing/catalogue-control.ts';
import { PathPublisher } from '../../api/publishing/path-publisher.ts';
import { seedingRules } from '../../api/publishing/seeding-rules.ts';
import { withoutBrackets } from '../../net/address.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { catalogueAt } from './catalogue-at.ts';

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** @throws {CodedError} BAD_REQUEST */
export function libraryCatalogue(url: string, adminToken: string | undefined): Catalogue {
  const client = catalogueAt(addressOf(url), (send) => send(adminToken));
  const notes = new Set<string>();
  return {
    publish: (torrent) => client.publish(torrent, { wait: true }),
    async publishPath(path, peer, options = {}) {
      await client.requireRights();
      const rules = await seedingRules(client, options.passkey);
      const publisher = await PathPublisher.open({ client, peer, rules, notes });
      return await publisher.publish(path, { ...options, wait: true });
    },
    retire: (sha1) => client.retire(sha1, { wait: true }),
    list: (query) => client.list(query),
  };
}

function addressOf(text: string): TrackerAddress {
  const url = URL.parse(text);
  if (!url || !(url.protocol in DEFAULT_PORTS) || url.href !== `${url.origin}/`) {
    throw new CodedError('BAD_REQUEST', 'give the URL of an instance without a path, such as http://192.0.2.1:6969/');
  }
  const port = Number(url.port || DEFAULT_PORTS[url.protocol]);
  return { host: withoutBrackets(url.hostname), port, ...(url.protocol === 'https:' && { isHttps: true }) };
}
