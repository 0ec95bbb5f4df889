import { codeOf } from '../../../runtime/coded-error.ts';

const REASONS = new Map([
  ['TIMED_OUT', 'no answer'],
  ['ETIMEDOUT', 'no answer'],
  ['ECONNREFUSED', 'connection refused'],
  ['EHOSTUNREACH', 'no route to the host'],
  ['ENETUNREACH', 'no route to its network'],
  ['ENOTFOUND', 'unknown host name'],
]);

/** Says why `PeerTransport.connect` failed: in a short phrase if the cause is common, or else with its message. */
export function failureReason(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return REASONS.get(codeOf(error) ?? '') ?? REASONS.get(codeOf(error.cause) ?? '') ?? error.message;
}
