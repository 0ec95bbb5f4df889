import assert from 'node:assert/strict';
import type { z } from 'zod';
import {
  type Client,
  ClientsFeedSchema,
  ClientsSchema,
  FeedSchema,
  type Totals,
  UserDetailSchema,
} from '../../src/api/private-schemas.ts';
import { askApi, askChange } from '../../src/cli/tracker-client/api-client.ts';
import { repeated } from '../../src/cli/tracker-client/repeated.ts';

export interface Instance {
  readonly host?: string;
  readonly clientPort: number;
}

const addressOf = ({ host = '127.0.0.1', clientPort: port }: Instance) => ({ host, port });

/** The web site of a private tracker: it manages users, and keeps copies of their totals and their present clients. */
export class Site {
  /** By `USER SHA1`. */
  readonly totals = new Map<string, Totals>();
  cursor = '0';
  /** By `USER SHA1`. A pair without clients has no entry. */
  readonly clients = new Map<string, Client[]>();
  #clientsCursor = '0';
  readonly #adminToken: string | undefined;

  constructor(adminToken?: string) {
    this.#adminToken = adminToken;
  }

  /** @param path after `/api/v1/` */
  change(instance: Instance, path: string, body: object): Promise<void> {
    return repeated(() => this.changeOnce(instance, path, body));
  }

  changeOnce(instance: Instance, path: string, body: object, timeoutMs?: number): Promise<void> {
    const options = { method: 'POST', body, adminToken: this.#adminToken, timeoutMs } as const;
    return askChange(addressOf(instance), `/api/v1/${path}`, options);
  }

  ask<Schema extends z.ZodType>(instance: Instance, path: string, schema: Schema, timeoutMs?: number) {
    return askApi(addressOf(instance), `/api/v1/${path}`, schema, { adminToken: this.#adminToken, timeoutMs });
  }

  user(instance: Instance, id: string) {
    return this.ask(instance, `users/${id}`, UserDetailSchema);
  }

  /** Reads the feed of totals to its end, in small pages. If this fails, another instance can continue. */
  async follow(instance: Instance, timeoutMs?: number): Promise<void> {
    for (let hasMore = true; hasMore;) {
      const page = await this.ask(instance, `totals?limit=50&cursor=${this.cursor}`, FeedSchema, timeoutMs);
      for (const totals of page.totals) {
        const key = keyOf(totals);
        assert.ok(totals.uploaded >= (this.totals.get(key)?.uploaded ?? 0), `the totals of ${key} have fallen`);
        this.totals.set(key, totals);
      }
      ({ cursor: this.cursor, hasMore } = page);
    }
  }

  /** Does the same with the feed of clients. @returns the keys of the pairs that it has named, and the IDs of removed users */
  async followClients(instance: Instance, timeoutMs?: number): Promise<Set<string>> {
    const named = new Set<string>();
    for (let hasMore = true; hasMore;) {
      const path = `clients?limit=20&cursor=${this.#clientsCursor}`;
      const page = await this.ask(instance, path, ClientsFeedSchema, timeoutMs);
      for (const user of page.removedUsers) {
        named.add(user);
        for (const key of this.clients.keys()) if (key.startsWith(`${user} `)) this.clients.delete(key);
      }
      for (const pair of page.pairs) {
        named.add(keyOf(pair));
        if (pair.clients.length > 0) this.clients.set(keyOf(pair), pair.clients);
        else this.clients.delete(keyOf(pair));
      }
      ({ cursor: this.#clientsCursor, hasMore } = page);
    }
    return named;
  }

  /** Reads a list of present clients, in small pages. @param owner `users/ID` or `contents/SHA1` */
  async listClients(instance: Instance, owner: string, timeoutMs?: number): Promise<Client[]> {
    const clients: Client[] = [];
    for (let after = ''; ;) {
      const page = await this.ask(instance, `${owner}/clients?limit=3${after}`, ClientsSchema, timeoutMs);
      clients.push(...page.clients);
      if (page.next === null) return clients;
      after = `&after=${page.next}`;
    }
  }
}

export function keyOf({ user, sha1 }: { readonly user: string; readonly sha1: string }): string {
  return `${user} ${sha1}`;
}
