import type { z } from 'zod';
import { SiteSchema } from '../../../api/private-schemas.ts';
import { MAX_PAGE } from '../../../api/schemas.ts';
import { printError } from '../../terminal/output.ts';
import { askApi, askChange } from '../../tracker-client/api-client.ts';
import { PATIENCE_MS, repeated } from '../../tracker-client/repeated.ts';
import type { AdminAccess } from '../admin-access.ts';

/** Sends requests to the routes of a private tracker, and waits for a master if there is none. Paths follow `/api/v1/`. */
export class SiteClient {
  readonly #access: AdminAccess;

  constructor(access: AdminAccess) {
    this.#access = access;
  }

  read<Schema extends z.ZodType>(path: string, schema: Schema): Promise<z.output<Schema>> {
    return this.#ask((adminToken) =>
      askApi(this.#access.tracker, `/api/v1/${path}`, schema, { adminToken, timeoutMs: PATIENCE_MS }),
    );
  }

  /** Reads a list to its end. @param path may have a query */
  async *pages<Page extends { next: string | null }>(path: string, schema: z.ZodType<Page>): AsyncGenerator<Page> {
    const first = `${path}${path.includes('?') ? '&' : '?'}limit=${MAX_PAGE}`;
    for (let after = ''; ;) {
      const page = await this.read(first + after, schema);
      yield page;
      if (page.next === null) return;
      after = `&after=${page.next}`;
    }
  }

  change(path: string, body: object): Promise<void> {
    return this.#ask((adminToken) =>
      askChange(this.#access.tracker, `/api/v1/${path}`, { method: 'POST', body, adminToken }),
    );
  }

  #ask<Answer>(send: (adminToken: string | undefined) => Promise<Answer>): Promise<Answer> {
    return repeated(() => this.#access.ask(send));
  }
}

export async function warnIfOpen(client: SiteClient): Promise<void> {
  if ((await client.read('site', SiteSchema)).isPrivate) return;
  printError(
    'The tracker is open to all and counts nothing. To require passkeys, run `swarmkeeper site --mode private`.',
  );
}
