// Releases 0.2.0 and 0.3.0 kept their jobs in files beside `peer.db`.

import { readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { CodedError } from '../../../../runtime/coded-error.ts';
import { removeFile } from '../../../../runtime/files/remove-file.ts';
import type { PeerDatabase } from '../database.ts';
import type { FormerJob } from './job-table.ts';

type Job = readonly [kind: FormerJob['kind'], id: string, state: object];

const hex = (digits: number) => z.string().regex(new RegExp(`^[0-9a-f]{${digits}}$`));
const texts = z.array(z.string());

const CONTENTS = z.object({
  paused: z.array(hex(40)),
  magnets: z.array(
    z.object({
      magnet: z.string().regex(/btih:[0-9a-f]{40}/),
      folder: z.string(),
      saveAs: z.string().optional(),
      offered: z.object({ name: z.string(), isCut: z.boolean(), size: z.number() }).optional(),
    }),
  ),
  publishers: z.record(hex(40), hex(64)).optional(),
});

const VERSION = z.object({
  key: hex(64),
  number: z.int().positive(),
  epochMs: z.int().nonnegative(),
  sha1: hex(40),
  manifest: hex(64),
  isPrivate: z.boolean(),
  signature: hex(128),
});
const POLICY = z.object({ id: z.string(), sha1: hex(40), version: VERSION.optional(), isPaused: z.boolean() });
const WATCH = POLICY.extend({
  role: z.literal('watch'),
  path: z.string(),
  exclude: texts.optional(),
  followLinks: z.boolean().optional(),
  trackers: texts.optional(),
  mounts: texts,
  isDirect: z.boolean(),
});
const FOLLOW = POLICY.extend({
  role: z.literal('follow'),
  folder: z.string(),
  savedAs: z.string().optional(),
  newest: VERSION.optional(),
  peers: z.array(z.object({ host: z.string(), port: z.int() })),
  kept: z.array(z.object({ path: z.string(), keptAs: z.string(), why: z.enum(['edited', 'added']) })),
  files: texts.optional(),
  isAtomic: z.boolean().optional(),
});
const FOLLOWING = z.object({ format: z.literal(1), paths: z.array(z.discriminatedUnion('role', [WATCH, FOLLOW])) });

const UPDATE = z.object({
  folder: z.string(),
  savedAs: z.string().optional(),
  magnet: z.string().optional(),
  metainfo: z.string().optional(),
  version: z.string().optional(),
  publisher: z.string().optional(),
  isAtomic: z.boolean().optional(),
  mounts: texts.optional(),
});

export class JsonJobsError extends CodedError<'CORRUPT_FILE'> {
  override readonly name = 'JsonJobsError';

  constructor(message: string, options?: ErrorOptions) {
    super('CORRUPT_FILE', message, options);
  }
}

/**
 * Moves the jobs in the files of a folder into its database. The files go only when the rows are durable. An earlier
 * release refuses this database, so it never runs without them.
 * @throws {JsonJobsError}; the system's error
 */
export function importJobs(database: PeerDatabase, folder: string): void {
  for (const name of ['contents.json', 'following.json']) {
    const text = textOf(join(folder, name));
    if (text !== undefined) move(database, join(folder, name), jobsOfList(text, join(folder, name)));
  }
  importEach(database, join(folder, 'updates'), '.json', (text) => {
    const update = UPDATE.parse(JSON.parse(text));
    return ['update', join(update.folder, update.savedAs ?? /btih:(\w+)/.exec(update.magnet!)![1]), update];
  });
  importEach(database, join(folder, 'followed'), '.v1', (text, id) => {
    return ['request', id, { key: hex(64).parse(text.slice(0, 64)), savedAs: text.slice(64) }];
  });
}

/** @param path of `contents.json` or `following.json` @throws {JsonJobsError} */
export function jobsOfList(text: string, path: string): Job[] {
  try {
    const json = JSON.parse(text);
    if (basename(path) === 'following.json')
      return FOLLOWING.parse(json).paths.map((each) => ['policy', each.id, each]);
    const { paused, magnets, publishers = {} } = CONTENTS.parse(json);
    const links = new Map(magnets.map((link) => [/btih:(\w{40})/.exec(link.magnet)![1], link]));
    const sha1s = new Set([...paused, ...links.keys(), ...Object.keys(publishers)]);
    const jobOf = (sha1: string) => ({
      isPaused: paused.includes(sha1),
      publisher: publishers[sha1],
      link: links.get(sha1),
    });
    return [...sha1s].map((sha1) => ['content', sha1, jobOf(sha1)]);
  } catch (cause) {
    const message = `${path} is damaged or belongs to another program; move it away, then start again`;
    throw new JsonJobsError(message, { cause });
  }
}

/** A damaged file is left alone. Its update or request takes only another command. */
function importEach(database: PeerDatabase, folder: string, ending: string, parse: (text: string, id: string) => Job) {
  for (const name of unless('ENOENT', () => readdirSync(folder)) ?? []) {
    const text = name.endsWith(ending) ? textOf(join(folder, name)) : undefined;
    let job: Job;
    try {
      job = parse(text!, basename(name, ending));
    } catch {
      continue;
    }
    move(database, join(folder, name), [job]);
  }
  unless('ENOENT ENOTEMPTY', () => rmdirSync(folder));
}

function move(database: PeerDatabase, path: string, jobs: readonly Job[]): void {
  for (const [kind, id, state] of jobs) database.formerJobs.add({ kind, id, state: JSON.stringify(state) });
  removeFile(path);
}

/** Another process may be moving the same files. */
function textOf(path: string): string | undefined {
  return unless('ENOENT', () => readFileSync(path, 'utf8'));
}

/** Returns undefined if `act` fails with one of these codes. */
function unless<Result>(codes: string, act: () => Result): Result | undefined {
  try {
    return act();
  } catch (error) {
    if (!codes.split(' ').includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    return undefined;
  }
}
