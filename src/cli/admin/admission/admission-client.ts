import type { z } from 'zod';
import {
  type AdmissionSummary,
  AdmissionSummarySchema,
  type Impact,
  ImpactSchema,
  type PreviewedChange,
} from '../../../api/admission-schemas.ts';
import type { AdmissionList } from '../../../tracker/base/admission.ts';
import { CommandError } from '../../command-error.ts';
import { printError } from '../../terminal/output.ts';
import { type AskOptions, askApi, askChange } from '../../tracker-client/api-client.ts';
import { PATIENCE_MS, repeated } from '../../tracker-client/repeated.ts';
import type { AdminAccess } from '../admin-access.ts';

const ROUTE = '/api/v1/admission';

/** Asks the routes of the admission, and repeats requests during an election. */
export class AdmissionClient {
  readonly #access: AdminAccess;

  /** Asks a first question. That finds the token, so that a long request is sent only once, and it fails if the instance is too old. */
  static async open(access: AdminAccess): Promise<AdmissionClient> {
    const client = new AdmissionClient(access);
    await client.summary();
    return client;
  }

  private constructor(access: AdminAccess) {
    this.#access = access;
  }

  /** @param path what follows the common part of the routes */
  ask<Schema extends z.ZodType>(path: string, schema: Schema, options: AskOptions = {}): Promise<z.output<Schema>> {
    // An instance says that its tables are behind only after as long as other requests wait for a reply.
    const patient = { timeoutMs: PATIENCE_MS, ...options };
    const { tracker } = this.#access;
    return repeated(() =>
      this.#access.ask((adminToken) => askApi(tracker, ROUTE + path, schema, { ...patient, adminToken })),
    );
  }

  change(method: 'POST' | 'PUT' | 'DELETE', path: string, body: object): Promise<void> {
    const options = { method, body, timeoutMs: PATIENCE_MS };
    const { tracker } = this.#access;
    return repeated(() =>
      this.#access.ask((adminToken) => askChange(tracker, ROUTE + path, { ...options, adminToken })),
    );
  }

  summary(): Promise<AdmissionSummary> {
    return this.ask('/summary', AdmissionSummarySchema).catch((error: CommandError) => {
      if (error.code !== 'NOT_FOUND') throw error;
      throw new CommandError('OLD_MEMBERS', 'this instance is not upgraded yet; upgrade it, or use its own command');
    });
  }

  impactOf(body: PreviewedChange): Promise<Impact> {
    return this.ask('/preview', ImpactSchema, { method: 'POST', body });
  }
}

/** Says so if a followed file will undo a change of this list. */
export function warnOfFollowers({ followed }: AdmissionSummary, list: AdmissionList): void {
  for (const { instance, path } of followed.filter((each) => each.list === list)) {
    printError(
      `swarmkeeper: ${instance} replaces the ${list}-list with ${path} whenever it reads that file, so change the file too`,
    );
  }
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : noun.endsWith('sh') ? 'es' : 's'}`;
}
