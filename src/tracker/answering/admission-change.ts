import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { AdmissionChange, AdmissionMode } from '../base/admission.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  ADMISSION_OPEN,
  BatchWriter,
  MAX_OPERATION_BYTES,
  OP_ADMISSION_ADD,
  OP_ADMISSION_REMOVE,
} from '../base/log/operations.ts';
import type { ClusterClock } from '../state/cluster-clock.ts';
import { type ContentAdmission, MAX_LISTED } from '../state/content-admission.ts';
import { readIndex } from './read-index.ts';

/** The admission list is full. */
export class AdmissionError extends CodedError<'ADMISSION_LIST_FULL'> {
  override readonly name = 'AdmissionError';

  constructor(message: string, options?: ErrorOptions) {
    super('ADMISSION_LIST_FULL', message, options);
  }
}

/**
 * Writes a change of the admission mode or lists to the log. Resolves with its log index once it is durable and
 * applied. An empty change is not written. It must resolve with `readIndex`, because slaves send it as their read barrier.
 * @throws {NotMasterError}
 * @throws {InfoHashError} if a sha1 is invalid
 * @throws {AdmissionError} if the list would exceed MAX_LISTED
 */
export async function changeAdmission(
  change: AdmissionChange,
  admission: ContentAdmission,
  log: ReplicatedLog,
  clock: ClusterClock,
): Promise<bigint> {
  if ('mode' in change) {
    const writer = new BatchWriter(2 * MAX_OPERATION_BYTES);
    writer.admissionMode(MODES[change.mode]);
    return log.propose(writer.take(clock.now()));
  }
  const list = change.list === 'allow' ? ADMISSION_ALLOW : ADMISSION_DENY;
  const added = (change.add ?? []).map((sha1) => parseInfoHash(sha1));
  const removed = (change.remove ?? []).map((sha1) => parseInfoHash(sha1));
  const index = change.list === 'allow' ? admission.allow : admission.deny;
  if (index.size + added.length > MAX_LISTED) {
    throw new AdmissionError(`the ${change.list}-list holds at most ${MAX_LISTED} info-hashes; remove some first`);
  }
  const writer = new BatchWriter(MAX_OPERATION_BYTES * 2 + (added.length + removed.length) * BYTES_AN_OPERATION);
  for (const infoHash of added) writer.admission(OP_ADMISSION_ADD, list, infoHash);
  for (const infoHash of removed) writer.admission(OP_ADMISSION_REMOVE, list, infoHash);
  return writer.operations > 0 ? log.propose(writer.take(clock.now())) : readIndex(log);
}

const BYTES_AN_OPERATION = 22;

const MODES: Readonly<Record<AdmissionMode, number>> = {
  open: ADMISSION_OPEN,
  allow: ADMISSION_ALLOW,
  deny: ADMISSION_DENY,
};
