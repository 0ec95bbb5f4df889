import type { Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { readOpentrackerConfig } from '../options/opentracker-config.ts';
import { followedListIn, type SingleInstanceOptions } from './instance-options.ts';
import { type ListFile, ListFollower, problemsOfList, readFollowedList } from './list-file.ts';
import { importStateDump, problemsOfDump, readStateDump, type StateDump } from './opentracker-state.ts';

/** The files whose contents an instance puts into the cluster: a list of info-hashes, and the state of an opentracker. */
export class OperatorFiles {
  /** What the operator should know about these files and about opentracker's configuration. */
  readonly warnings: readonly string[];
  /** These can be large, so they are dropped once they are in use. */
  #list: ListFile | undefined;
  #dump: StateDump | undefined;
  #follower: ListFollower | undefined;
  readonly #expectsOpenMode: boolean;
  readonly #stop = new AbortController();

  /** Reads the files. @throws {CommandError} if one cannot be used */
  static async read(options: SingleInstanceOptions): Promise<OperatorFiles> {
    const followed = followedListIn(options);
    return new OperatorFiles(options, followed && (await readFollowedList(followed)));
  }

  private constructor(options: SingleInstanceOptions, list: ListFile | undefined) {
    const { opentrackerConfig, opentrackerState } = options;
    this.#list = list;
    if (opentrackerState !== undefined) this.#dump = readStateDump(opentrackerState);
    this.#expectsOpenMode = opentrackerConfig !== undefined && this.#list === undefined;
    this.warnings = [
      ...(opentrackerConfig === undefined ? [] : readOpentrackerConfig(opentrackerConfig).unused),
      ...(opentrackerConfig !== undefined && !hasViewers(options) ? [NO_VIEWERS] : []),
      ...(this.#list ? problemsOfList(this.#list) : []),
      ...(this.#dump ? problemsOfDump(this.#dump) : []),
    ];
  }

  /** Resolves once the cluster has the contents of the files, or they must wait for a master. Never rejects. */
  async begin(tracker: Tracker, logger: Logger): Promise<void> {
    const { signal } = this.#stop;
    const [list, dump] = [this.#list, this.#dump];
    this.#list = undefined;
    this.#dump = undefined;
    if (list !== undefined) {
      this.#follower = new ListFollower(list, tracker, logger, signal);
      await this.#follower.begun;
    }
    if (dump !== undefined) {
      await new Promise<void>((onWait) => void importStateDump(dump, tracker, { logger, signal, onWait }).then(onWait));
    }
    if (this.#expectsOpenMode) await warnOfList(tracker, logger);
  }

  /** Reads the list again. */
  refresh(): void {
    this.#follower?.refresh();
  }

  close(): void {
    this.#stop.abort();
  }
}

/** An opentracker that was built without limits on its statistics has monitoring that needs no `access.stats`. */
const NO_VIEWERS =
  'the statistics, metrics and pages need a token; to let your monitoring in, add access.stats or --viewer';

function hasViewers({ viewer, viewerTokenFile }: SingleInstanceOptions): boolean {
  return viewer !== undefined || viewerTokenFile !== undefined;
}

/** Removing its list from the configuration opens an opentracker, but a cluster remembers the list. */
async function warnOfList(tracker: Tracker, logger: Logger): Promise<void> {
  const page = await tracker.admission({ list: 'allow', limit: 1 }).catch(() => undefined);
  if (page === undefined || page.mode === 'open') return;
  logger.warn(
    `the configuration names no list, but the cluster still uses its ${page.mode}-list; to serve every content, run \`swarmkeeper admission mode open\``,
  );
}
