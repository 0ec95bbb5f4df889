import { CommanderError, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { loadNative } from '../net/platform.ts';
import { fileProblem } from '../runtime/files/file-problem.ts';
import { guardThreadPool } from '../runtime/threads/pool-guard.ts';
import { CommandError, EXIT_DONE, EXIT_FAILED, EXIT_WRONG_USAGE } from './command-error.ts';
import { allArguments, CONFIG_VARIABLE, runsInstances, variableOf } from './options/configuration.ts';
import { calledCommand, createProgram } from './program.ts';
import { START_ENVIRONMENT } from './start-environment.ts';
import { errorLines, printError, printJson } from './terminal/output.ts';

guardThreadPool();
// A closed pipe is not an error. For example, `swarmkeeper contents | head` stops reading early.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  // These commands print while they make changes, so they must finish.
  if (error.code === 'EPIPE' && ['publish', 'retire'].includes(process.argv[2])) return;
  // The exit code of `get --dry-run` says whether a copy is whole.
  if (error.code === 'EPIPE' && process.argv[2] === 'get' && process.argv.includes('--dry-run')) return;
  if (error.code === 'EPIPE') process.exit(EXIT_DONE);
  // A command whose terminal has closed gets SIGHUP too, and must still be able to end cleanly.
  if (error.code === 'EIO' || process.exitCode === EXIT_FAILED) return;
  // An instance or a transfer continues if its output goes to a full disk.
  process.exitCode = EXIT_FAILED;
  printError(`swarmkeeper: cannot write the output: ${fileProblem(error)}`);
});
// There is nobody left to tell.
process.stderr.on('error', () => {});
process.on('uncaughtException', (error) => {
  report(error, process.argv);
  process.exit(EXIT_FAILED);
});
const code = await run(process.argv);
if (code !== EXIT_DONE) process.exitCode = code;
// Old torrents name trackers and mirrors whose name servers no longer answer.
const usesTorrents = ['get', 'peer', 'share'].includes(process.argv[2]);
if (usesTorrents && process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap')) {
  await (await import('./exit-now.ts')).exitDespiteLookUps();
}

/** Runs the command named by the arguments and returns the exit code. */
async function run(argv: readonly string[]): Promise<number> {
  let all = argv;
  try {
    const called = calledCommand(argv.slice(2));
    const main = await createProgram(called === undefined ? [] : [called]);
    if (called !== undefined && called === argv[2]) all = await withSettings(main.commands[0], argv);
    // The help and the version use no threads, and need not load native code.
    main.commands.at(0)?.hook('preAction', () => void process.once('beforeExit', exitWithoutThreadPool));
    await main.parseAsync(all);
    return EXIT_DONE;
  } catch (error) {
    if (error instanceof CommanderError) return usageExit(error, all);
    report(error as Error & { code?: string }, all);
    return EXIT_FAILED;
  }
}

/** A destructor wakes the pool's threads one by one, and waits for ever if glibc loses a signal. The guard's timer has stopped by then. */
async function exitWithoutThreadPool(): Promise<void> {
  (await loadNative(() => import('../net/linux/skip-destructors.ts')))?.skipDestructors();
}

/** Adds the options that are set by the environment and the configuration file. */
async function withSettings(command: CommandUnknownOpts, argv: readonly string[]): Promise<readonly string[]> {
  const [node, script, name, ...args] = argv;
  const all = await allArguments(command, args, START_ENVIRONMENT);
  if (runsInstances(name)) {
    const { aboutUnusedVariables } = await import('./instance/unused-variables.ts');
    const warnings = await aboutUnusedVariables(command, START_ENVIRONMENT, createProgram);
    for (const warning of warnings) printError(`warning: ${warning}`);
  }
  // Commands that this one starts get what they need as arguments. The same variable may mean something else to them.
  for (const option of command.options) delete process.env[variableOf(option)];
  delete process.env[CONFIG_VARIABLE];
  return [node, script, name, ...all];
}

/** Commander has already printed the error on stderr. */
function usageExit(error: CommanderError, argv: readonly string[]): number {
  if (error.exitCode === 0) return EXIT_DONE;
  if (wantsJson(argv)) {
    printJson({ event: 'error', code: 'WRONG_USAGE', message: error.message.replace(/^error: /, '') });
  }
  return EXIT_WRONG_USAGE;
}

function report(error: Error & { code?: string }, argv: readonly string[]): void {
  const code = typeof error.code === 'string' ? error.code : 'INTERNAL';
  // An error without a code from us or the operating system is a bug, and a bug report needs the stack.
  const isExpected = error instanceof CommandError || (code !== 'INTERNAL' && !code.startsWith('ERR_'));
  const shown = explained(error);
  const [first, ...more] = isExpected ? errorLines(shown) : [String(error), ...callsOf(error)];
  printError(`swarmkeeper: ${first}`);
  for (const line of more) printError(line);
  if (wantsJson(argv)) printJson({ event: 'error', code, message: shown.message });
}

/** Replaces the system's words about a file by ours. */
function explained(error: NodeJS.ErrnoException): Error {
  return error.path === undefined || error.syscall === undefined
    ? error
    : new Error(`${error.path}: ${fileProblem(error)}`);
}

/** Returns the calls of an error's stack, without the message, which may contain untrusted text. */
function callsOf({ stack = '', message = '' }: Error): string[] {
  return stack
    .slice(stack.indexOf(message) + message.length)
    .split('\n')
    .slice(1);
}

/** Searches the raw arguments, because wrong usage may prevent parsing them. */
function wantsJson(argv: readonly string[]): boolean {
  return argv.includes('--json');
}
