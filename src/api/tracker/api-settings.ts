import { DEFAULTS, type ServingSettings } from '../../tracker/base/configuration.ts';

/** The section of an instance's configuration for its general HTTP server. */
export interface ApiSettings extends ServingSettings {
  /** URL of the pages of a peer on this machine, with a slash at the end. */
  readonly peerPages: string | undefined;
  /** Whether everybody may have a list of all contents by a scrape without an info hash. */
  readonly hasFullScrape: boolean;
  /** Where opentracker's statistics are. */
  readonly statsPath: string;
  /** When the lists of all contents at that path are compressed. */
  readonly statsGzip: 'always' | 'on-request';
  /** Where `/` leads instead of to the pages. */
  readonly redirectUrl: string | undefined;
}

export const API_DEFAULTS: ApiSettings = {
  ...DEFAULTS.serving,
  peerPages: undefined,
  hasFullScrape: false,
  statsPath: '/stats',
  statsGzip: 'always',
  redirectUrl: undefined,
};
