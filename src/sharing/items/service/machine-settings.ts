// The settings and the key of a running peer. Only this class changes them: it checks a change, saves it, and then
// hands it to the peer's parts. The port and the download folder wait for the next start.
// A rename keeps the machine's identity and its offers. A new key replaces everything that sends or receives offers, as
// a restart would.

import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { Queue } from '../../../runtime/queue.ts';
import {
  fingerprintOf,
  savedKey,
  savedKeyFile,
  saveKey,
  shortFingerprint,
} from '../../base/data-folder/saved-settings.ts';
import type { SettingsFile } from '../../base/data-folder/settings-file.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { SettingName, Settings } from '../../base/settings.ts';

/** The settings with which a peer has started. */
export interface StartSettings {
  readonly file: SettingsFile;
  readonly values: Settings;
  /** Those that each start sets again, whatever is saved. */
  readonly configured: readonly SettingName[];
}

export interface MachineSettingsOptions {
  readonly hostName: string;
  readonly start: StartSettings;
  /** Where the peer listens now. */
  readonly listening: { readonly host: string | undefined; readonly port: number };
  /** Those in force, the default one first. */
  readonly downloadFolders: readonly string[];
  /** The key that the peer has started with. */
  readonly key: MemberKey | null;
  /** The option or variable that has chosen it in place of the saved one. */
  readonly keyOverruledBy: string | undefined;
  /** The folder of all peers of the user. */
  readonly userFolder: string;
  readonly use: (settings: Settings) => void;
  readonly useKey: (key: MemberKey | null) => Promise<void>;
  /** Returns true while files are uploaded or hashed in order to be sent. */
  readonly isPreparingToSend: () => boolean;
}

/** `SettingsSchema` describes the fields. It never has the key itself. */
export interface MachineSettingsStatus extends Pick<Settings, 'port' | 'seedRatio' | 'seedSeconds'> {
  readonly downloads: string | null;
  readonly configured: SettingName[];
  readonly hostName: string;
  readonly fingerprint: string | null;
  readonly keyFile: string;
  readonly keyOverruledBy: string | null;
}

/** Omitted settings stay as they are. */
export type SettingsChange = { readonly [Name in Exclude<SettingName, 'downloads'>]?: Settings[Name] | undefined } & {
  /** Replaces the default download folder; null returns to the user's usual folders. */
  readonly downloads?: string | null | undefined;
};

export class MachineSettings {
  readonly #options: MachineSettingsOptions;
  readonly #changes = new Queue();
  #values: Settings;
  #key: MemberKey | null;
  #onChange: (() => Promise<void>) | undefined;

  constructor(options: MachineSettingsOptions) {
    this.#options = options;
    this.#key = options.key;
    this.#values = options.start.values;
    options.use(this.#values);
  }

  get values(): Settings {
    return this.#values;
  }

  get named(): { name: string; labels: string[] } {
    const { name, labels } = this.#values;
    return { name: name ?? this.#options.hostName, labels: [...labels] };
  }

  get key(): MemberKey | null {
    return this.#key;
  }

  get status(): MachineSettingsStatus {
    const { hostName, start, userFolder, keyOverruledBy = null } = this.#options;
    const { port, downloads, seedRatio, seedSeconds } = this.#values;
    return {
      port,
      downloads: downloads.at(0) ?? null,
      seedRatio,
      seedSeconds,
      configured: [...start.configured],
      hostName,
      fingerprint: shownFingerprint(this.#key),
      keyFile: savedKeyFile(userFolder),
      keyOverruledBy,
    };
  }

  /** Calls the one listener now, and as the last step of each change. Calls never overlap. */
  follow(onChange: () => Promise<void>): Promise<void> {
    this.#onChange = onChange;
    return this.#changes.run(onChange);
  }

  /**
   * Makes the whole change, or none of it.
   * @throws {PeerError} BAD_NAME, BAD_LABEL, BAD_PORT, BAD_FOLDER, BAD_SETTINGS; the system's error
   */
  change(asked: SettingsChange): Promise<void> {
    return this.#changes.run(async () => {
      const change = await this.#checked(asked);
      this.#options.start.file.change(change);
      this.#values = { ...this.#values, ...change };
      this.#options.use(this.#values);
      await this.#onChange?.();
    });
  }

  /**
   * @param key null removes it
   * @param replaces the fingerprint of the key that the user has agreed to lose; null if the user has seen none
   * @throws {PeerError} KEY_CHANGED, OVERRULED, NOT_NOW, BAD_KEY; the system's error
   */
  setKey(key: MemberKey | null, replaces: string | null): Promise<void> {
    return this.#changes.run(async () => {
      this.#requireChangeableKey();
      // A command, or another machine with the same home folder, may have saved a key.
      const saved = savedKey(this.#options.userFolder);
      if (shownFingerprint(saved) !== replaces && !isSameKey(saved, key)) {
        await this.#use(saved);
        throw new PeerError('KEY_CHANGED', 'the key has changed meanwhile; check its fingerprint, and try again');
      }
      saveKey(this.#options.userFolder, key);
      await this.#use(key);
    });
  }

  async #checked(asked: SettingsChange): Promise<Partial<Settings>> {
    // Most runs change no setting.
    const { checkedLabels, preparedDownloadFolder, requireFreePort, requireTarget } = await import(
      './setting-checks.ts'
    );
    const { listening, downloadFolders } = this.#options;
    const { name, port } = asked;
    if (typeof name === 'string') requireTarget(name, 'name');
    const labels = asked.labels && checkedLabels(asked.labels);
    if (port && port !== listening.port) await requireFreePort(port, listening.host);
    let downloads: string[] | undefined;
    if (asked.downloads === null) downloads = [];
    else if (asked.downloads !== undefined) {
      downloads = [...new Set([preparedDownloadFolder(asked.downloads), ...downloadFolders.slice(1)])];
    }
    const given = Object.entries({ ...asked, labels, downloads }).filter(([, value]) => value !== undefined);
    return Object.fromEntries(given);
  }

  #requireChangeableKey(): void {
    const { keyOverruledBy, isPreparingToSend } = this.#options;
    if (keyOverruledBy) {
      const message = `this peer was started with ${keyOverruledBy}; start it without that to change its key`;
      throw new PeerError('OVERRULED', message);
    }
    if (!isPreparingToSend()) return;
    throw new PeerError('NOT_NOW', 'files are being prepared for sending; wait for them or cancel them, and try again');
  }

  async #use(key: MemberKey | null): Promise<void> {
    if (isSameKey(key, this.#key)) return;
    try {
      await this.#options.useKey(key);
    } finally {
      // Even if the new sockets did not open, the old key is gone.
      this.#key = key;
      await this.#onChange?.();
    }
  }
}

function shownFingerprint(key: MemberKey | null): string | null {
  return key && shortFingerprint(fingerprintOf(key));
}

function isSameKey(one: MemberKey | null, other: MemberKey | null): boolean {
  return one && other ? one.equals(other) : one === other;
}
