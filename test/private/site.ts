import assert from 'node:assert/strict';
import { FeedSchema, type Totals, UserDetailSchema } from '../../src/api/private-schemas.ts';
import { askApi, askChange } from '../../src/cli/admin/api-client.ts';
import { repeated } from '../../src/cli/admin/repeated.ts';

export interface Instance {
  readonly host?: string;
  readonly clientPort: number;
}

const addressOf = ({ host = '127.0.0.1', clientPort: port }: Instance) => ({ host, port });

/** The web site of a private tracker: it manages users, and keeps a copy of their totals. */
export class Site {
  /** By `USER SHA1`. */
  readonly totals = new Map<string, Totals>();
  cursor = '0';
  readonly #adminToken: string | undefined;

  constructor(adminToken?: string) {
    this.#adminToken = adminToken;
  }

  /** @param path after `/api/v1/` */
  change(instance: Instance, path: string, body: object): Promise<void> {
    const options = { method: 'POST', body, adminToken: this.#adminToken } as const;
    return repeated(() => askChange(addressOf(instance), `/api/v1/${path}`, options));
  }

  user(instance: Instance, id: string) {
    return askApi(addressOf(instance), `/api/v1/users/${id}`, UserDetailSchema, { adminToken: this.#adminToken });
  }

  /** Reads the feed to its end, in small pages. If this fails, another instance can continue. */
  async follow(instance: Instance, timeoutMs?: number): Promise<void> {
    const options = { adminToken: this.#adminToken, timeoutMs };
    for (let hasMore = true; hasMore; ) {
      const page = await askApi(
        addressOf(instance),
        `/api/v1/totals?limit=50&cursor=${this.cursor}`,
        FeedSchema,
        options,
      );
      for (const totals of page.totals) {
        const key = `${totals.user} ${totals.sha1}`;
        assert.ok(totals.uploaded >= (this.totals.get(key)?.uploaded ?? 0), `the totals of ${key} have fallen`);
        this.totals.set(key, totals);
      }
      ({ cursor: this.cursor, hasMore } = page);
    }
  }
}
