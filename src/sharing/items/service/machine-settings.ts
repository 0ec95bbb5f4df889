// The name, the labels and the key of a running peer. Only this class changes them: it checks a change, saves it, and
// then hands it to the peer's parts. An option or a variable overrules what is saved, and then no change is taken.
// A rename keeps the machine's identity and its offers. A new key replaces everything that sends or receives offers, as
// a restart would.

import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { Queue } from '../../../runtime/queue.ts';
import {
  fingerprintOf,
  type SavedNames,
  savedKey,
  savedKeyFile,
  savedNames,
  saveKey,
  saveNames,
  shortFingerprint,
} from '../../base/data-folder/saved-settings.ts';
import { PeerError } from '../../base/peer-error.ts';
import { MAX_TARGETS_BYTES } from '../../machines/machine-messages.ts';
import { ENTRY_BYTES } from '../../machines/message-fields.ts';
import { isAddress, isAll, type Named, sentAs } from '../../machines/targets.ts';
import { MAX_SENDER_CHARACTERS } from '../../send/sender-folder.ts';

export interface MachineSettingsOptions {
  /** The host name, and the labels of `--label`. */
  readonly machine: Named;
  /** The key that the peer has started with. */
  readonly key: MemberKey | null;
  /** The option or variable that has chosen it in place of the saved one. */
  readonly keyOverruledBy: string | undefined;
  /** The folder with the name and the labels, and that of all peers of the user. */
  readonly optionsFolder: string;
  readonly userFolder: string;
  readonly useName: (name: string | undefined) => void;
  readonly useKey: (key: MemberKey | null) => Promise<void>;
  /** Returns true while files are uploaded or hashed in order to be sent. */
  readonly isPreparingToSend: () => boolean;
}

/** `SettingsSchema` describes the fields. It never has the key itself. */
export interface MachineSettingsStatus {
  readonly hostName: string;
  readonly fingerprint: string | null;
  readonly keyFile: string;
  readonly labelsOverruledBy: string | null;
  readonly keyOverruledBy: string | null;
}

/** Omitted fields stay as they are. */
export interface NamesChange {
  /** Null returns to the host name. */
  readonly name?: string | null | undefined;
  readonly labels?: readonly string[] | undefined;
}

export class MachineSettings {
  readonly #options: MachineSettingsOptions;
  readonly #changes = new Queue();
  #saved: SavedNames;
  #key: MemberKey | null;
  #onChange: (() => Promise<void>) | undefined;

  /** @throws as `savedNames` */
  constructor(options: MachineSettingsOptions) {
    this.#options = options;
    this.#key = options.key;
    this.#saved = savedNames(options.optionsFolder);
    options.useName(this.#saved.name);
  }

  get named(): { name: string; labels: string[] } {
    const { machine } = this.#options;
    const { labels } = this.#labelsOverruledBy ? machine : this.#saved;
    return { name: this.#saved.name ?? machine.name, labels: [...labels] };
  }

  get key(): MemberKey | null {
    return this.#key;
  }

  get status(): MachineSettingsStatus {
    const { machine, userFolder, keyOverruledBy = null } = this.#options;
    return {
      hostName: machine.name,
      fingerprint: shownFingerprint(this.#key),
      keyFile: savedKeyFile(userFolder),
      labelsOverruledBy: this.#labelsOverruledBy,
      keyOverruledBy,
    };
  }

  /** Calls the one listener now, and as the last step of each change. Calls never overlap. */
  follow(onChange: () => Promise<void>): Promise<void> {
    this.#onChange = onChange;
    return this.#changes.run(onChange);
  }

  /** @throws {PeerError} BAD_NAME, BAD_LABEL, OVERRULED; the system's error */
  setNames({ name, labels }: NamesChange): Promise<void> {
    return this.#changes.run(async () => {
      if (labels && this.#labelsOverruledBy) throw overruled('labels', this.#labelsOverruledBy);
      if (typeof name === 'string') requireTarget(name, 'name');
      const names = {
        name: name === null ? undefined : (name ?? this.#saved.name),
        labels: labels ? checkedLabels(labels) : this.#saved.labels,
      };
      saveNames(this.#options.optionsFolder, names);
      this.#saved = names;
      this.#options.useName(names.name);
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

  get #labelsOverruledBy(): string | null {
    return this.#options.machine.labels.length > 0 ? '--label' : null;
  }

  #requireChangeableKey(): void {
    const { keyOverruledBy, isPreparingToSend } = this.#options;
    if (keyOverruledBy) throw overruled('key', keyOverruledBy);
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

function overruled(what: string, by: string): PeerError {
  return new PeerError('OVERRULED', `this peer was started with ${by}; start it without that to change its ${what}`);
}

/** Leaves out repetitions. Targets ignore case. */
function checkedLabels(given: readonly string[]): string[] {
  for (const label of given) requireTarget(label, 'label');
  const spellings = Map.groupBy(given, (label) => label.toLowerCase());
  const labels = Array.from(spellings.values(), ([first]) => first);
  const bytes = labels.reduce((sum, label) => sum + label.length + ENTRY_BYTES, 0);
  if (bytes <= MAX_TARGETS_BYTES) return labels;
  throw new PeerError('BAD_LABEL', 'the labels are too long together; use fewer or shorter ones');
}

/** Every release must take the text after `--to`, and a name must fit into that of a folder `from-NAME`. */
function requireTarget(text: string, kind: 'name' | 'label'): void {
  const refusal = (message: string) => new PeerError(kind === 'name' ? 'BAD_NAME' : 'BAD_LABEL', message);
  if (text.length > MAX_SENDER_CHARACTERS) throw refusal(`a ${kind} has at most ${MAX_SENDER_CHARACTERS} characters`);
  if (!/^\w(?:[\w.-]*\w)?$/.test(text)) {
    throw refusal(`"${text}" cannot be a ${kind}; use the letters A to Z and digits, with hyphens in place of spaces`);
  }
  if (isAll(sentAs(text)) || isAddress(text) || text.toLowerCase() === 'localhost') {
    throw refusal(`"${text}" already has a meaning when you send; choose another ${kind}`);
  }
}
