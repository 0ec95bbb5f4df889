// The user's background peer, for the files and folders of `publish`.

import { basename } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { findPeer, type RunningPeer } from '../../../api/peer/client/find-peer.ts';
import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import type { Publication } from '../../../api/publishing/catalogue-control.ts';
import { PathPublisher } from '../../../api/publishing/path-publisher.ts';
import { type SeedingRules, seedingRules } from '../../../api/publishing/seeding-rules.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { SharedContent } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped, variableFor } from '../../options/configuration.ts';
import { type PeerSettings, peerSettings } from '../../peer/peer-settings.ts';
import { backgroundPeer } from '../../peer/running/background-peer.ts';
import { dataOfPeer } from '../../peer/running/peer-data.ts';
import { choicesFor } from '../../peer/share/included-paths.ts';
import { tellLeftOut } from '../../peer/view/left-out-lines.ts';
import type { TransferView } from '../../peer/view/transfer-view.ts';
import { START_ENVIRONMENT } from '../../start-environment.ts';
import { readListFile } from '../list-file.ts';
import type { PublishOptions } from './publish-options.ts';
import { StoredSeedingNotes } from './seeding-notes.ts';
import { errorAbout } from './torrent-file.ts';

/** What all steps of one `publish` need. */
export interface Publishing {
  readonly client: CatalogueClient;
  readonly options: PublishOptions;
  readonly view: TransferView;
  /** Reports Ctrl-C. */
  readonly signal: AbortSignal;
}

export class SeedingPeer {
  readonly #publishing: Publishing;
  readonly #running: RunningPeer;
  readonly #publisher: PathPublisher;

  /** Starts the peer if necessary. @throws as `backgroundPeer` */
  static async open(publishing: Publishing, rules: SeedingRules, command: CommandUnknownOpts): Promise<SeedingPeer> {
    const { client, options, view, signal } = publishing;
    const data = await dataOfPeer(options);
    const running =
      (await findPeer(data)) ?? (await backgroundPeer({ ...options, signal }, startSettings(command, options), view));
    const notes = new StoredSeedingNotes(data);
    try {
      return new SeedingPeer(
        publishing,
        running,
        await PathPublisher.open({ client, peer: running.peer, rules, notes }),
      );
    } catch (error) {
      await running.peer.close();
      throw error;
    }
  }

  private constructor(publishing: Publishing, running: RunningPeer, publisher: PathPublisher) {
    this.#publishing = publishing;
    this.#running = running;
    this.#publisher = publisher;
  }

  /** Its port for other peers. */
  get port(): number {
    return this.#running.note.peerPort;
  }

  /** @throws as `PathPublisher.publish` */
  async publish(path: string): Promise<Publication> {
    const { options, view, signal } = this.#publishing;
    const row = view.hashing(basename(path));
    const onShared = (content: SharedContent) => {
      row.end();
      tellLeftOut(path, content, view);
    };
    const fields = { webSeeds: options.webSeed, comment: options.comment };
    const listeners = { onFound: row.found, onProgress: row.progress, onShared };
    const request = { ...choicesFor(path, options), ...fields, ...listeners, signal, wait: false };
    return await this.#publisher.publish(path, request).finally(row.end);
  }

  /** The peer keeps running. */
  close(): Promise<void> {
    return this.#running.peer.close();
  }
}

/** @throws as `seedingRules` */
export async function rulesOf({ client, options: { passkeyFile } }: Publishing): Promise<SeedingRules> {
  const passkey = passkeyFile === undefined ? undefined : (await readListFile(passkeyFile)).trim();
  try {
    return await seedingRules(client, passkey);
  } catch (error) {
    if (codeOf(error) === 'BAD_PASSKEY') throw errorAbout(passkeyFile!, error as Error);
    if (codeOf(error) !== 'NEEDS_PASSKEY') throw error;
    const advice = 'make one with `swarmkeeper users add NAME`, save it in a file, and add --passkey-file FILE';
    throw new CommandError('NEEDS_PASSKEY', `${(error as Error).message}; ${advice}`);
  }
}

/**
 * A new peer keeps to the networks of this command. It gets `--tracker` only from the environment, as `swarmkeeper peer`
 * would: a peer announces all its items to a named tracker, and the user has published only some.
 */
function startSettings(command: CommandUnknownOpts, { tracker }: PublishOptions): PeerSettings {
  const { '--tracker': named, ...others } = peerSettings(command, null, 'given');
  const isInherited = START_ENVIRONMENT[variableFor('tracker')] && !isTyped('--tracker') && !tracker?.isHttps;
  return isInherited ? { ...others, '--tracker': named } : others;
}
