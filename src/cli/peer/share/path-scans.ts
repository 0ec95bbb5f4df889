// Lets `share` and `send` scan their paths before they have a peer.

import { basename } from 'node:path';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { lastingFolder, peerFolder, receiversFor } from '../../../sharing/base/data-folder/peer-folder.ts';
import { ChoiceNotes } from '../../../sharing/items/share/exclusions/choice-notes.ts';
import { namedPaths } from '../../../sharing/items/share/exclusions/named-paths.ts';
import { type Source, scanPath } from '../../../sharing/items/share/previews/scan-path.ts';
import { printError } from '../../terminal/output.ts';
import { dataOfPeer } from '../running/peer-data.ts';
import { secretPaths } from '../secret-paths.ts';
import type { SendOptions } from '../send/send-options.ts';
import { TransferView } from '../view/transfer-view.ts';
import { choicesFor } from './included-paths.ts';
import type { ShareOptions } from './share-options.ts';

export type SourceOptions = ShareOptions | SendOptions;

/** Scans each path at most once, as the share would. */
export class PathScans {
  readonly options: SourceOptions;
  /** True for `send`. */
  readonly #isSent: boolean;
  readonly #key: MemberKey | null;
  readonly #scope: Scope;
  readonly #scans = new Map<string, Promise<Source>>();

  constructor(options: SourceOptions, isSent: boolean, key: MemberKey | null, scope: Scope) {
    this.options = options;
    this.#isSent = isSent;
    this.#key = key;
    this.#scope = scope;
  }

  /** @param path absolute @throws {SourceError} */
  of(path: string): Promise<Source> {
    if (!this.#scans.has(path)) this.#scans.set(path, this.#scan(path));
    return this.#scans.get(path)!;
  }

  async #handedOut(path: string) {
    const { handedOutPatterns } = await import('../../../sharing/classroom/handed-out-patterns.ts');
    const receivingFolder = lastingFolder(await this.#data());
    const { to = [], keepEdits } = this.options;
    return await handedOutPatterns(path, { to, keepEdits }, { receivingFolder }, this.#scope.clock);
  }

  async #data(): Promise<string | undefined> {
    const { options } = this;
    return options.background ? await dataOfPeer(options) : options.data;
  }

  async #scan(path: string): Promise<Source> {
    const typed = choicesFor(path, this.options);
    const userFolder = peerFolder(await this.#data());
    const paths = [userFolder, ...(await secretPaths(this.options))];
    const own = { paths, key: this.#key, receivers: receiversFor(userFolder) };
    const include = namedPaths(path, typed.include ?? []);
    const remembered = await new ChoiceNotes(userFolder, printError).remembered(path);
    const choices = { ...typed, include, remembered, isSent: this.#isSent };
    const handedOut = this.#isSent ? await this.#handedOut(path) : undefined;
    const view = new TransferView(this.options.json === true);
    try {
      const { found } = view.hashing(basename(path));
      return await scanPath(path, { ...choices, own, handedOut, onFound: found, scope: this.#scope });
    } finally {
      view.close();
    }
  }
}
