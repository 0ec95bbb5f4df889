// The settings of the user's lasting peer.

/** For each limit, 0 means none. */
export interface Settings {
  /** Null if the machine goes by its host name. */
  readonly name: string | null;
  readonly labels: readonly string[];
  /** For other peers; 0 picks a free one at each start. */
  readonly port: number;
  /** Absolute paths, the default folder first. Empty for the user's usual folders. */
  readonly downloads: readonly string[];
  /** Bytes per second for all contents together. */
  readonly uploadRate: number;
  readonly downloadRate: number;
  /** For the contents that have no seeding limits of their own. */
  readonly seedRatio: number;
  readonly seedSeconds: number;
}

export type SettingName = keyof Settings;

export const DEFAULT_SETTINGS: Settings = {
  name: null,
  labels: [],
  port: 0,
  downloads: [],
  uploadRate: 0,
  downloadRate: 0,
  seedRatio: 0,
  seedSeconds: 0,
};
