// A question is its kind alone. A report is its kind, and then the fields of `Activity` in their order, each as u64.
// Later releases may append fields.

import { MalformedError, WireReader, WireWriter } from '../../../cluster/transport/wire.ts';
import { KIND_ACTIVITY_REPORT } from '../../base/messages/forward-messages.ts';
import type { Activity } from './activity.ts';

const REPORT_BYTES = 1 + 5 * 8;

export function encodeReport(activity: Activity): Uint8Array {
  return new WireWriter(REPORT_BYTES)
    .u8(KIND_ACTIVITY_REPORT)
    .integer(activity.multicastRequests)
    .integer(activity.multicastReplies)
    .integer(activity.prepareIndex)
    .integer(activity.readyIndex)
    .integer(activity.commitIndex).written;
}

/** Returns undefined if the report is damaged. */
export function decodeReport(message: Uint8Array): Activity | undefined {
  const reader = new WireReader(message.subarray(1));
  try {
    return {
      multicastRequests: reader.integer(),
      multicastReplies: reader.integer(),
      prepareIndex: reader.integer(),
      readyIndex: reader.integer(),
      commitIndex: reader.integer(),
    };
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}
