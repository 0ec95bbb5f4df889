import type { z } from 'zod';
import type { CommandError } from '../../command-error.ts';
import type { AdminAccess } from '../admin-access.ts';
import { askApi, askChange } from '../api-client.ts';
import { PATIENCE_MS, repeated } from '../repeated.ts';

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

  change(path: string, body: object): Promise<void> {
    return this.#ask((adminToken) =>
      askChange(this.#access.tracker, `/api/v1/${path}`, { method: 'POST', body, adminToken }),
    );
  }

  async #ask<Answer>(send: (adminToken: string | undefined) => Promise<Answer>): Promise<Answer> {
    try {
      return await repeated(() => this.#access.ask(send));
    } catch (thrown) {
      const error = thrown as CommandError;
      if (error.message.includes('openapi.json')) error.message = OLD_INSTANCE;
      throw error;
    }
  }
}

const OLD_INSTANCE = 'this instance runs a release without private trackers; upgrade all instances of the cluster';
