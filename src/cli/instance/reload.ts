import { isDeepStrictEqual } from 'node:util';
import type { CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import type { Api } from '../../api/tracker/server.ts';
import type { MemberKeys } from '../../cluster/transport/member-key.ts';
import { changeLevel, type Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { allArguments, withConfigOption } from '../options/configuration.ts';
import { type Flag, flagOf } from '../options/flags.ts';
import { withHomePaths } from '../options/home-paths.ts';
import { TRACKER_FLAGS } from '../options/instance-flags.ts';
import { START_ENVIRONMENT } from '../start-environment.ts';
import { type CheckedFiles, checkOptions } from './checked-options.ts';
import { type SingleInstanceOptions, singleInstanceCommand } from './instance-options.ts';
import { reloadableOf } from './resolve-configuration.ts';

/** The parts of a running instance whose settings can change. */
export interface ChangeableParts {
  readonly logger: Logger;
  readonly tracker: Pick<Tracker, 'limitSources'>;
  readonly api: Pick<Api, 'changeAccess'>;
  readonly certificate: CheckedFiles['certificate'];
}

type Tokens = Pick<CheckedFiles, 'adminToken' | 'viewerToken'>;
type OptionName = keyof SingleInstanceOptions;

/** Reads the configuration of a running instance again, and applies what can change. */
export class Reload {
  /** The options in force. */
  #options: SingleInstanceOptions;
  #tokens: Tokens | undefined;
  /** The keys with which the instance started. */
  #keys: MemberKeys | undefined;
  #parts: ChangeableParts | undefined;
  #running: Promise<void> | undefined;
  /** Somebody asked while the instance was starting, or during a reload. */
  #isWanted = false;

  /** @param options with which the instance starts */
  constructor(options: SingleInstanceOptions) {
    this.#options = options;
  }

  /** Allows changes, now that all parts run. */
  begin(parts: ChangeableParts, files: CheckedFiles): void {
    this.#parts = parts;
    this.#tokens = files;
    this.#keys = files;
    if (this.#isWanted) void this.ask();
  }

  /** Reads the configuration again. Resolves when that is done; never rejects. The log tells the outcome. */
  ask(): Promise<void> {
    this.#isWanted = true;
    const parts = this.#parts;
    if (parts === undefined) return Promise.resolve();
    this.#running ??= (async () => {
      while (this.#isWanted) {
        this.#isWanted = false;
        await this.#perform(parts);
      }
      this.#running = undefined;
    })();
    return this.#running;
  }

  async #perform(parts: ChangeableParts): Promise<void> {
    const { logger, tracker, api, certificate } = parts;
    // A mistake elsewhere in the configuration must not hold up a renewal.
    certificate?.reload();
    try {
      const { options, command } = await currentOptions();
      const files = await checkOptions(options, command);
      const inForce = this.#options;
      const changed = command.options.filter((option) => {
        const name = nameOf(option);
        return onReloadOf(option) !== 'ignored' && !isDeepStrictEqual(options[name], inForce[name]);
      });
      const applied = changed.filter((option) => onReloadOf(option) === 'applied');
      const others = changed.filter((option) => !applied.includes(option));
      const news = applied.map((option) => `${option.long} is now ${shown(options[nameOf(option)])}`);
      if (files.adminToken !== this.#tokens?.adminToken) news.push('the admin token has changed');
      if (files.viewerToken !== this.#tokens?.viewerToken) news.push('the viewer token has changed');

      const { sourceLimits, access, logLevel } = reloadableOf(options, files);
      await tracker.limitSources(sourceLimits);
      api.changeAccess(access);
      changeLevel(logger.settings, logLevel);
      this.#tokens = files;
      const names = applied.map(nameOf);
      this.#options = { ...inForce, ...Object.fromEntries(names.map((name) => [name, options[name]])) };

      logger.answer(`read the configuration again: ${news.join(', ') || 'nothing has changed that can change now'}`);
      if (!isDeepStrictEqual([files.key, files.secondKey], [this.#keys?.key, this.#keys?.secondKey])) {
        logger.warn('restart this instance to change its keys; see docs/operating/maintenance.md');
      }
      if (others.length === 0) return;
      logger.warn(`restart this instance to change ${others.map(({ long }) => long).join(', ')}`);
    } catch (error) {
      logger.error(
        `the configuration cannot be used, so nothing has changed: ${(error as Error).message.replace(/^error: /, '')}`,
      );
    }
  }
}

/** Parses the command line, the environment and the configuration file as at the start. */
async function currentOptions(): Promise<{ options: SingleInstanceOptions; command: CommandUnknownOpts }> {
  const command = singleInstanceCommand('tracker');
  withHomePaths(withConfigOption(command));
  // Mistakes are thrown and logged, not printed.
  command.exitOverride().configureOutput({ writeErr() {}, outputError() {} });
  const [, , , ...args] = process.argv;
  command.parse([...(await allArguments(command, args, START_ENVIRONMENT))], { from: 'user' });
  return { options: command.opts(), command };
}

function onReloadOf(option: Option): Flag['onReload'] {
  return flagOf(option, TRACKER_FLAGS)?.onReload;
}

function nameOf(option: Option): OptionName {
  return option.attributeName() as OptionName;
}

function shown(value: unknown): string {
  if (value === undefined) return 'the default';
  return Array.isArray(value) ? value.join(', ') : String(value);
}
