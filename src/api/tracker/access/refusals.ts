import { ApiError } from '../../api-errors.ts';
import type { Rights } from '../../cluster-schemas.ts';
import type { Caller } from './callers.ts';
import type { RulesInForce } from './member-rules.ts';

const HOW_TO_SEND =
  'Commands take a token with --admin-token-file or --viewer-token-file, other programs send Authorization: Bearer TOKEN';
const ADMIN_TOKEN =
  "an admin token: the file operator.token in an instance's data folder, or the token of its --admin-token-file. Commands take it with --admin-token-file, other programs send Authorization: Bearer TOKEN";

/** Returns the error for a caller who lacks rights. It names the option that would allow the request. */
export function refusal(caller: Caller, needed: Rights, { closedBy }: RulesInForce): ApiError {
  if (caller.token === 'blocked') {
    return new ApiError(429, 'TOO_MANY_TRIES', 'your address has sent too many wrong tokens; wait a minute');
  }
  return new ApiError(401, 'UNAUTHORIZED', explanation(caller, needed, closedBy));
}

function explanation({ token, rights, origin }: Caller, needed: Rights, closedBy: RulesInForce['closedBy']): string {
  if (token === 'wrong')
    return `the token is wrong; use ${needed === 'administrator' ? '' : 'that of --viewer-token-file, or '}${ADMIN_TOKEN}`;
  if (needed === 'administrator')
    return `${token === 'right' ? 'this token allows only reading; ' : ''}this needs ${ADMIN_TOKEN}`;
  const { address } = origin;
  if (address === undefined) {
    return `visitors through a proxy or tunnel need a token, unless the instance has --trusted-proxy for the proxy and --viewer for the visitor. ${HOW_TO_SEND}`;
  }
  const cause =
    rights === 'viewer' ? 'only named viewers may read the addresses of peers' : CAUSES[closedBy ?? 'default'];
  return `${cause}; start the instance with --viewer ${address}, or send a token. ${HOW_TO_SEND}`;
}

const CAUSES = {
  default: 'only machines in its own network may read this tracker',
  options: 'only named viewers may read this tracker',
  'earlier-options': 'this tracker stays closed, because it once had --viewer or a viewer token',
  private: 'this tracker is private',
  joining: "this instance does not know its cluster's rules of access yet",
} as const;
