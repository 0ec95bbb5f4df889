/** Chooses the jobs to run, gives each group a fresh site, and collects the rows. */
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import type { Inputs, Size } from './inputs.ts';
import type { Group, Job } from './job.ts';
import { type Effort, measureJob } from './measure.ts';
import { needsUsualSize, type Row } from './rows.ts';
import { Site } from './site.ts';

export interface Settings extends Effort {
  readonly launcher: string;
  /** The folder for all files. */
  readonly data: string;
  readonly match: string;
  readonly sizes: readonly Size[];
  /** The version of the launcher, if it is that of an earlier release. */
  readonly release: string | undefined;
}

export class Survey {
  /** The labels of the jobs that the release cannot do. */
  readonly absent = new Set<string>();
  readonly #rows = new Map<Job, Row[]>();
  readonly #settings: Settings;
  readonly #report: Report;

  constructor(settings: Settings, report: Report) {
    this.#settings = settings;
    this.#report = report;
  }

  get rows(): Row[] {
    return [...this.#rows.values()].flat();
  }

  /** A job that fails is reported as wrong, and gets no figure. @throws Error if the set-up fails */
  async measure(group: Group, inputs: Inputs): Promise<void> {
    const { size, counts, folder } = inputs;
    const jobs = this.#possibleJobs(group).filter((job) => this.#isDue(job, size));
    if (jobs.length === 0) return;
    await using site = new Site(this.#settings.data, this.#settings.launcher);
    site.variables.IN = folder;
    for (const [name, count] of Object.entries(counts)) site.variables[name] = `${count}`;
    await group.prepare(site, inputs);
    for (const job of jobs) {
      await this.#report.attempt(`${labelOf(job)}, ${size}`, async () => {
        const measured = await measureJob(site, job, this.#settings);
        // An interrupted run then leaves its figures.
        for (const { wallMs, rival, rivalMs } of measured) {
          console.error(`  ${format(wallMs, 0)} ms; ${rival} ${format(rivalMs, 0)} ms`);
        }
        const earlier = this.#rows.get(job) ?? [];
        this.#rows.set(
          job,
          measured.map((each, i) => ({ ...earlier[i], [size]: each })),
        );
      });
    }
  }

  #possibleJobs(group: Group): Job[] {
    const { match, release } = this.#settings;
    const isTooNew = ({ since = group.since }: Job) => release && since && isOlder(release, since);
    const jobs = matching(group, match);
    for (const job of jobs.filter(isTooNew)) this.absent.add(labelOf(job));
    return jobs.filter((job) => !isTooNew(job));
  }

  #isDue(job: Job, size: Size): boolean {
    if (job.isFixed) return size === this.#settings.sizes[0];
    return size !== 'usual' || (this.#rows.get(job)?.some(needsUsualSize) ?? true);
  }
}

export function matching({ jobs }: Group, text: string): Job[] {
  return jobs.filter((job) => labelOf(job).includes(text));
}

function labelOf({ through = 'command', name }: Job): string {
  return `${through} ${name}`;
}

function isOlder(version: string, other: string): boolean {
  return version.localeCompare(other, 'en', { numeric: true }) < 0;
}
