import type { Instance } from '../../private/site.ts';
import { textOf, type View } from './view.ts';

/** What happens to an old cluster. The tables of its instances stop between the parts, so each replays another part of the log. */
export interface Story {
  begin(): Promise<void>;
  /** Includes an expiry. */
  middle(): Promise<void>;
  end(): Promise<void>;
  /** Announces all peers that must stay. */
  renew(): Promise<void>;
  /** Asserts that the old program shows what follows from the input. */
  check(view: View): void;
}

/** The main content of each story. Its sha1 has only digits, which SQLite must not take for a number. */
export const FILM = 0x11;

/** Returns an info hash that compresses well. */
export function infoHashOf(number: number): Buffer {
  return Buffer.alloc(20, number);
}

export function sha1Of(number: number): string {
  return infoHashOf(number).toString('hex');
}

export async function peersOf(instance: Instance, content: number): Promise<unknown[]> {
  return JSON.parse(await textOf(instance, `contents/${sha1Of(content)}`)).peers;
}
