import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import type { Family } from './private-network.ts';
import type { Torrent } from './torrent.ts';

/**
 * Time limit for a transfer and its announces. Clients assign upload slots only every ten seconds. If Transmission loses a
 * datagram, as in an election, it needs a minute to notice that and half a minute more to retry.
 */
export const PATIENCE_MS = 180_000;

/** The protocol and address family between a client and the tracker. */
export interface Transport {
  readonly protocol: 'udp' | 'http' | 'https';
  readonly family: Family;
  /** File with the certificate (PEM) of an HTTPS tracker. */
  readonly certificate?: string;
  /** The path of the announce URL; `/announce` by default. */
  readonly path?: string;
}

/** A BitTorrent program that can find peers only through the tracker. */
export interface ClientProgram {
  readonly name: string;
  /** For a test's `skip`: the missing programs, or false if none is missing. @throws Error if one is missing and CI=true */
  missing(): string | false;
  /** Returns why the program cannot use this transport with any tracker, or undefined if it can. */
  cannot(transport: Transport): string | undefined;
  /** True if it cannot read the peers in replies over this transport. Then the other peer must connect to it. */
  ignoresPeers(transport: Transport): boolean;
  /** True if it scrapes over this transport, so that `scrape` works. */
  scrapes(transport: Transport): boolean;
  /** True if the tracker's URL must contain a host name, because the program cannot parse the address. */
  needsName(transport: Transport): boolean;
  /** Starts the program. It adds the torrent immediately and verifies existing files. */
  start(task: ClientTask): Promise<RunningClient>;
}

/** The part of a program that a test needs if it only uses the controls. */
export interface ControlledProgram extends Pick<ClientProgram, 'name' | 'missing'> {
  start(task: ClientTask): Promise<Pick<RunningClient, 'process' | 'controls'>>;
}

/** The settings of a client with one torrent. */
export interface ClientTask {
  /** The client's address, for peers and for its announces. */
  readonly host: string;
  /** TCP port for peers. The next port is for the client's control interface. */
  readonly port: number;
  /** Path of the .torrent file. */
  readonly metainfoPath: string;
  /** Folder with the content, or for the download. */
  readonly downloadFolder: string;
  /** An empty folder for the client's settings and caches. */
  readonly homeFolder: string;
  /** File with the only certificate (PEM) to trust, for an HTTPS tracker. */
  readonly certificate?: string | undefined;
  /** True if a program that cannot be told to announce must do so every second. */
  readonly announcesOften?: boolean;
}

/** What a user can do with a running client. */
export interface Controls {
  /** Returns the bytes of the pieces that it has. */
  bytesDone(): Promise<number>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Asks for an announce. The client ignores this if it waits for a reply, or for the tracker's `min interval`. */
  announce(): Promise<void>;
  /** Changes the address and port for peers. Returns the new address, because some clients can change only the port. */
  listenAt?(host: string, port: number): Promise<string>;
  /** Skips the wait for the next choice of peers. Undefined if the client serves a new peer immediately. */
  choosePeers?(): Promise<void>;
  /** Ends the program in the regular way, and waits for its end. */
  quit(): Promise<void>;
}

export interface RunningClient {
  readonly process: RunningProcess;
  readonly controls: Controls;
  /** Waits until the client reports that the content is complete. */
  complete(): Promise<void>;
  /** Waits for a scrape of the torrent and returns the tracker's reply. Undefined if the client never scrapes. */
  scrape?(): Promise<Scrape>;
  /** Forces another announce. Undefined if the client follows the tracker's interval, so that this is not necessary. */
  announceAgain?(): void;
  /** Returns the bytes that it has uploaded by its own count. Undefined if it cannot be asked. */
  uploaded?(): Promise<number>;
  /** Leaves the swarm as a user would, so that the client tells the tracker. */
  stop(): Promise<void>;
}

export interface Scrape {
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
}

export interface ClientSettings {
  readonly host: string;
  readonly port: number;
  /** Folder for all files of the client. */
  readonly folder: string;
  /** Announce URL of the tracker. */
  readonly announceUrl: string;
  readonly certificate?: string | undefined;
}

/** A client with its own address and folder that seeds or downloads a torrent. Disposing of it kills the process. */
export class Client {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly #program: ClientProgram;
  readonly #place: ClientSettings;
  #running: RunningClient | undefined;

  constructor(program: ClientProgram, place: ClientSettings) {
    this.name = program.name;
    this.host = place.host;
    this.port = place.port;
    this.#program = program;
    this.#place = place;
  }

  /** Starts the client with the complete content. */
  async seed(torrent: Torrent): Promise<void> {
    await mkdir(this.#downloads, { recursive: true });
    await writeFile(join(this.#downloads, torrent.name), torrent.content);
    await this.#start(torrent);
  }

  /** Starts the client without the content, so that it downloads it. */
  async fetch(torrent: Torrent): Promise<void> {
    await mkdir(this.#downloads, { recursive: true });
    await this.#start(torrent);
  }

  /** Waits until the client has downloaded the content, and its file has the right bytes. */
  async fetched(torrent: Torrent): Promise<void> {
    await this.#started.complete();
    // Clients keep the last pieces in memory for a moment.
    const file = join(this.#downloads, torrent.name);
    await waitFor(`${this.name} to write the right bytes`, async () => (await readFile(file)).equals(torrent.content));
  }

  /** Waits for a scrape by the client and returns the tracker's reply. */
  async scrape(): Promise<Scrape> {
    const { scrape } = this.#started;
    if (scrape === undefined) throw new Error(`${this.name} never scrapes`);
    return scrape();
  }

  /** Makes sure that the client announces again soon. */
  announceAgain(): void {
    this.#started.announceAgain?.();
  }

  /** See `RunningClient.uploaded`. */
  async uploaded(): Promise<number | undefined> {
    return this.#started.uploaded?.();
  }

  async stop(): Promise<void> {
    await this.#started.stop();
  }

  /** The output of the client so far. */
  get output(): string {
    const process = this.#running?.process;
    return process === undefined ? '' : process.stdout + process.stderr;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.process[Symbol.asyncDispose]();
  }

  async #start(torrent: Torrent): Promise<void> {
    const { host, port } = this;
    const homeFolder = join(this.#place.folder, 'home');
    const metainfoPath = join(this.#place.folder, `${torrent.name}.torrent`);
    await mkdir(homeFolder, { recursive: true });
    await writeFile(metainfoPath, torrent.metainfo(this.#place.announceUrl));
    this.#running = await this.#program.start({
      host,
      port,
      metainfoPath,
      downloadFolder: this.#downloads,
      homeFolder,
      certificate: this.#place.certificate,
    });
  }

  get #downloads(): string {
    return join(this.#place.folder, 'downloads');
  }

  get #started(): RunningClient {
    if (this.#running === undefined) throw new Error(`${this.name} is not started; call seed or fetch first`);
    return this.#running;
  }
}

/** The environment of a client. It contains none of the user's settings, and no proxy that could affect announces. */
export function bareEnvironment(homeFolder: string): NodeJS.ProcessEnv {
  return { PATH: process.env.PATH, HOME: homeFolder, LANG: 'C.UTF-8' };
}
