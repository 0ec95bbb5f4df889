import type { Clients, Population } from '../clients/clients.ts';
import type { CountedDisk } from '../counted-disk.ts';
import type { Report } from '../runner/report.ts';
import type { InstanceOptions } from './instance.ts';

/** What all steps of a run share. */
export interface Setting extends InstanceOptions {
  readonly population: Required<Omit<Population, 'onlyChanges'>>;
  readonly inFlight: number;
  readonly clients: Clients;
  readonly disk: CountedDisk;
  readonly report: Report;
}
