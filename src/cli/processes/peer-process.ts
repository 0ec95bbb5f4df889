import { z } from 'zod';
import { ChildCommand } from './child-command.ts';
import { PEER_OF_UP_VARIABLE } from './peer-of-up.ts';

/** The JSON line that a peer prints when it is ready, with its ports and folders. */
export const PeerListeningSchema = z.object({
  event: z.literal('listening'),
  /** URL of its pages. */
  url: z.string(),
  apiPort: z.int(),
  /** URLs of its pages for other machines. */
  remoteUrls: z.array(z.string()).default([]),
  /** SHA-256 fingerprint of the certificate at these URLs; null if there are none. */
  fingerprint: z.string().nullable().default(null),
  /** TCP port for other peers. */
  port: z.int(),
  pid: z.int(),
  data: z.string(),
  downloads: z.string(),
  uploads: z.string(),
});
export type PeerListening = z.infer<typeof PeerListeningSchema>;

export interface PeerProcessOptions {
  /** Arguments of `peer`, without `--api-port` and `--json`. */
  readonly args: readonly string[];
  /** Port of the peer's pages and API; 0 picks a free one. */
  readonly apiPort: number;
  /** Receives each line that the process prints on stderr, except its final error. */
  readonly onLog: (line: string) => void;
}

/** A `peer` process. */
export class PeerProcess extends ChildCommand<PeerListening> {
  constructor({ args, apiPort, onLog }: PeerProcessOptions) {
    super({
      name: 'the peer',
      words: ['peer', ...args],
      variables: { [PEER_OF_UP_VARIABLE]: '1' },
      portOption: '--api-port',
      port: apiPort,
      listeningSchema: PeerListeningSchema,
      portOf: (listening) => listening.apiPort,
      onLog,
    });
  }
}
