import { spawnSync } from 'node:child_process';
import { CommandError } from '../../command-error.ts';

/** Stands in each definition that this program writes. It never replaces or deletes one without it. */
export const MARK = 'Written by `swarmkeeper service install`, which also replaces it.';

/** What a service runs. No text contains control characters. */
export interface ServicePlan {
  /** The absolute path of the program, then its arguments. */
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The user of a system service. */
  readonly account?: string | undefined;
}

export interface ServiceState {
  /** The file that defines the service; null if it is not installed. */
  readonly file: string | null;
  /** Whether it starts at the next boot or login. */
  readonly enabled: boolean;
  readonly running: boolean;
  /** Whether its peer is starting, or will be started again after a failure. */
  readonly isStarting?: boolean;
  /** URL of the peer's pages, if the service manager knows it. */
  readonly url?: string | undefined;
}

/** The part of an operating system that starts programs at boot or login. Its methods throw a CommandError if it refuses. */
export interface ServiceManager {
  /** Where the definition belongs. */
  readonly file: string;
  readonly encoding: 'utf8' | 'utf16le';
  /** Completes "To find out why, ..." if the peer does not run. */
  readonly logAdvice: string;
  /** Returns the text of the file. */
  define(plan: ServicePlan): string;
  state(): ServiceState;
  /** Enables the service that the file defines, and starts it, or restarts it if it runs. The state tells whether the start succeeded. */
  start(): void;
  /** Ends the peer, and waits for that. The service starts again at the next login or boot. */
  stop(): void;
  /** Stops and disables the service, and calls `deleteFile` at the right moment. */
  remove(deleteFile: () => void): void;
}

/** Runs a tool of the service manager. Returns its output, or undefined if it fails. @throws {CommandError} if it is missing */
export function tryTool(tool: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnTool(tool, args);
  return status === 0 ? stdout : undefined;
}

/** Runs a tool of the service manager, and returns its output. @throws {CommandError} with its words if it fails */
export function runTool(tool: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnTool(tool, args);
  if (status === 0) return stdout;
  const words = (stderr || stdout).trim().replace(/\s+/g, ' ');
  throw new CommandError('SERVICE_MANAGER', `\`${tool} ${args.join(' ')}\` failed: ${words}`);
}

function spawnTool(tool: string, args: readonly string[]) {
  const result = spawnSync(tool, args, { encoding: 'utf8', windowsHide: true });
  if (result.error === undefined) return result;
  const message = `cannot run ${tool}, so this system seems to start its services in another way; let that run \`swarmkeeper peer\``;
  throw new CommandError('NO_SERVICE_MANAGER', message, { cause: result.error });
}

/** Escapes the text of an XML element. */
export function xmlText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
