import { relative } from 'node:path';
import type { EventData } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import type { TestProcesses } from './test-processes.ts';

/**
 * Stands before Node's spec reporter, and holds back the tests that pass. It explains each failure immediately: the spec reporter
 * does that only at the end, which may be half an hour later. Whatever a test prints is shown, so no warning is hidden.
 */
export class Report {
  readonly #processes: TestProcesses;
  readonly #root: string;
  readonly #listsTests = process.env.LIST_TESTS === '1';
  readonly #failures: string[] = [];
  /** The file of each skipped test, by the reason. */
  readonly #skipped = new Map<string, string[]>();
  /** The latest test and the suites around it, outermost first. */
  readonly #names: string[] = [];
  /** The diagnostics of a test follow its result. */
  #latestPassed: EventData.TestPass | undefined;
  /** The process that has printed last. */
  #printingEntry: string | undefined;

  constructor(processes: TestProcesses, root: string) {
    this.#processes = processes;
    this.#root = root;
  }

  /** Yields the events for the spec reporter. */
  async *filter(events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
    for await (const event of events) {
      const message = this.#textFor(event);
      if (message !== undefined) yield { type: 'test:stdout', data: { file: '', message } };
      if (this.#listsTests || this.#isShown(event)) yield event;
    }
  }

  /** Says what the skipped tests need, and lists the failures again. */
  printSummary(): void {
    if (this.#skipped.size > 0) console.log('\nSkipped:');
    for (const [reason, files] of this.#skipped) {
      console.log(`  ${files.length} in ${firstAndCount([...new Set(files)])}: ${reason}`);
    }
    if (this.#failures.length > 0) console.log('\nFailed, as explained above:');
    for (const title of this.#failures) console.log(`  ✖ ${title}`);
    // After one failure in a process, Node does not report that the process has died too.
    for (const entry of this.#processes.entries) {
      const [fatal, ...later] = this.#processes.unfinishedOf(entry);
      if (fatal !== undefined) console.log(`The process died in ${fatal}.`);
      for (const file of later) console.log(`  Not run: ${file}`);
    }
  }

  #isShown({ type, data }: TestEvent): boolean {
    // The runner has diagnostics too: its closing lines, and errors that came after their test had ended.
    if (type === 'test:diagnostic') return this.#latestPassed === undefined || !isSamePlace(data, this.#latestPassed);
    return ['test:stdout', 'test:stderr', 'test:log', 'test:interrupted'].includes(type);
  }

  #textFor({ type, data }: TestEvent): string | undefined {
    switch (type) {
      case 'test:start':
        this.#names.length = data.nesting;
        this.#names.push(data.name);
        return undefined;
      case 'test:pass':
        this.#latestPassed = data;
        if (data.skip !== undefined) this.#noteSkipped(data);
        return undefined;
      case 'test:fail':
        this.#latestPassed = undefined;
        return this.#explain(data);
      case 'test:stdout':
      case 'test:stderr':
        return this.#headingFor(data.file);
      default:
        return undefined;
    }
  }

  #explain(test: EventData.TestFail): string | undefined {
    const { error } = test.details;
    if (error.failureType === 'subtestsFailed' || test.todo !== undefined) return undefined;
    const cause = inspect(error.code === 'ERR_TEST_FAILURE' ? error.cause : error);
    if (this.#processes.isEntry(test.name)) {
      const title = this.#processes.suspectsOf(test.name).join(' or ');
      if (error.exitCode === undefined) return this.#failure(title, cause);
      return this.#failure(title, `The process ended with ${error.signal ?? `exit code ${error.exitCode}`}.`);
    }
    const file = this.#fileOf(test);
    const suites = this.#names.slice(0, test.nesting);
    const names = [...suites, test.name].filter((name) => name !== file);
    // In a shared process, a file that cannot load fails as a suite.
    if (names.length === 0) return this.#failure(file, cause);
    const place = `test at ${relative(this.#root, test.file ?? file)}:${test.line}:${test.column}`;
    return this.#failure([file, ...names].join(' > '), `${place}\n${cause}`);
  }

  #failure(title: string, details: string): string {
    this.#failures.push(title);
    this.#printingEntry = undefined;
    return `\n✖ ${title}\n${details.replace(/^(?=.)/gm, '  ')}\n\n`;
  }

  #headingFor(entry: string): string | undefined {
    if (entry === this.#printingEntry) return undefined;
    this.#printingEntry = entry;
    return `Output of ${firstAndCount(this.#processes.filesOf(entry))}:\n`;
  }

  #noteSkipped(test: EventData.TestPass): void {
    const reason = typeof test.skip === 'string' ? test.skip.trim() : `"${test.name}" gives no reason`;
    const files = this.#skipped.get(reason) ?? [];
    this.#skipped.set(reason, [...files, this.#fileOf(test)]);
  }

  /** `test.file` would name the helper that has declared the test. In a shared process, each file is an outermost suite. */
  #fileOf(test: EventData.TestPass | EventData.TestFail): string {
    const files = this.#processes.filesOf(test.entryFile ?? test.name);
    return files.includes(this.#names[0]) ? this.#names[0] : firstAndCount(files);
  }
}

function isSamePlace(one: EventData.LocationInfo, other: EventData.LocationInfo): boolean {
  return one.file === other.file && one.line === other.line && one.column === other.column;
}

function firstAndCount([first, ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} and ${others.length} more`;
}
