// Checks a change of the settings before it is saved. A wrong port or folder would keep the peer from starting, and
// then its pages could not correct the mistake.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { accessSync, constants } from 'node:fs';
import { createServer } from 'node:net';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve, sep } from 'node:path';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { realFolder } from '../../base/data-folder/peer-folder.ts';
import { PeerError } from '../../base/peer-error.ts';
import { MAX_TARGETS_BYTES } from '../../machines/machine-messages.ts';
import { ENTRY_BYTES } from '../../machines/message-fields.ts';
import { isAddress, isAll, sentAs } from '../../machines/targets.ts';
import { MAX_SENDER_CHARACTERS } from '../../send/sender-folder.ts';
import { isWithin } from './allowed-folders.ts';

/** @param host where the peer listens; undefined for all addresses @throws {PeerError} BAD_PORT */
export async function requireFreePort(port: number, host: string | undefined): Promise<void> {
  const server = createServer();
  const socket = createSocket(host?.includes(':') ? 'udp6' : 'udp4');
  try {
    await once(server.listen({ port, host }), 'listening');
    await once(socket.bind(port, host), 'listening');
  } catch (cause) {
    const isTaken = (cause as NodeJS.ErrnoException).code === 'EADDRINUSE';
    const problem = isTaken ? `port ${port} is already in use` : `this peer may not use port ${port}`;
    throw new PeerError('BAD_PORT', `${problem}; choose another from 1024 to 65535`, { cause });
  } finally {
    server.close();
    socket.close();
  }
}

/**
 * Creates a download folder, and returns its path. Downloads must not reach the files that programs run or obey, which
 * lie in hidden folders and directly in the home folder.
 * @param typed an absolute path, or one that starts with `~`
 * @throws {PeerError} BAD_FOLDER
 */
export function preparedDownloadFolder(typed: string): string {
  const path = /^~(?:[/\\]|$)/.test(typed) ? join(homedir(), typed.slice(1)) : typed;
  if (!isAbsolute(path) || path.includes('\0')) {
    throw new PeerError('BAD_FOLDER', `give the whole path of a folder, such as ${join(homedir(), 'Downloads')}`);
  }
  const folder = resolve(path);
  const real = realFolder(folder);
  if (isWithin(real, realFolder(homedir()))) {
    throw new PeerError('BAD_FOLDER', `downloads must not go directly to ${folder}; choose a folder inside it`);
  }
  if (real.split(sep).some((name) => name.startsWith('.'))) {
    throw new PeerError('BAD_FOLDER', 'downloads must not go to a hidden folder; choose another');
  }
  try {
    makeFolder(folder);
    accessSync(folder, constants.W_OK);
  } catch (cause) {
    const problem = fileProblem(cause as NodeJS.ErrnoException);
    throw new PeerError('BAD_FOLDER', `cannot save to ${folder}: ${problem}`, { cause });
  }
  return folder;
}

/** Leaves out repetitions. Targets ignore case. */
export function checkedLabels(given: readonly string[]): string[] {
  for (const label of given) requireTarget(label, 'label');
  const spellings = Map.groupBy(given, (label) => label.toLowerCase());
  const labels = Array.from(spellings.values(), ([first]) => first);
  const bytes = labels.reduce((sum, label) => sum + label.length + ENTRY_BYTES, 0);
  if (bytes <= MAX_TARGETS_BYTES) return labels;
  throw new PeerError('BAD_LABEL', 'the labels are too long together; use fewer or shorter ones');
}

/** Every release must take the text after `--to`, and a name must fit into that of a folder `from-NAME`. */
export function requireTarget(text: string, kind: 'name' | 'label'): void {
  const refusal = (message: string) => new PeerError(kind === 'name' ? 'BAD_NAME' : 'BAD_LABEL', message);
  if (text.length > MAX_SENDER_CHARACTERS) throw refusal(`a ${kind} has at most ${MAX_SENDER_CHARACTERS} characters`);
  if (!/^\w(?:[\w.-]*\w)?$/.test(text)) {
    throw refusal(`"${text}" cannot be a ${kind}; use the letters A to Z and digits, with hyphens in place of spaces`);
  }
  if (isAll(sentAs(text)) || isAddress(text) || text.toLowerCase() === 'localhost') {
    throw refusal(`"${text}" already has a meaning when you send; choose another ${kind}`);
  }
}
