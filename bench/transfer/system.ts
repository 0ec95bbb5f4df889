import type { Program } from '../program.ts';
import type { BenchContent } from './content.ts';

/** The place of one peer in a trial. */
export interface PeerTask {
  readonly host: string;
  readonly port: number;
  readonly content: BenchContent;
  /** The folder with the content, or for it. */
  readonly folder: string;
  /** An empty folder for the program's own files. */
  readonly home: string;
}

export interface RunningPeer {
  /** The process whose memory is measured. */
  readonly program: Program<unknown>;
  /** Resolves when it has the whole content. */
  readonly done: Promise<unknown>;
}

/** A BitTorrent client to measure, started with the settings of an ordinary user. */
export interface TransferSystem {
  /** Resolves when it can send. */
  seed(task: PeerTask): Promise<RunningPeer>;
  /** Resolves when its process runs. */
  leech(task: PeerTask): Promise<RunningPeer>;
}
