import { ApiError } from '../../api-errors.ts';
import type { Rights } from '../../cluster-schemas.ts';
import type { Caller } from './callers.ts';
import type { RulesInForce } from './member-rules.ts';

/** Returns the error for a caller who lacks rights. It names the option that would allow the request. */
export function refusal(caller: Caller, needed: Rights, rules: RulesInForce): ApiError {
  if (caller.token === 'blocked') {
    return new ApiError(429, 'TOO_MANY_TRIES', 'your address has sent too many wrong tokens; wait a minute');
  }
  const message = needed === 'administrator' ? aboutAdminToken(caller) : aboutViewers(caller, rules);
  return new ApiError(401, 'UNAUTHORIZED', message);
}

const HEADER = 'Authorization: Bearer TOKEN';

function aboutAdminToken({ token }: Caller): string {
  const advice = `give an admin token with --admin-token-file, or send ${HEADER}. The file operator.token in an instance's data folder has one`;
  if (token === 'none') return `only administrators may do this; ${advice}`;
  return `${token === 'wrong' ? 'the token is wrong' : 'this token allows only reading'}; ${advice}`;
}

function aboutViewers(caller: Caller, rules: RulesInForce): string {
  const withToken = `give a token with --viewer-token-file, --admin-token-file or ${HEADER}`;
  if (caller.token === 'wrong') return `the token is wrong; ${withToken}`;
  const { address } = caller.origin;
  const options = address === undefined ? '--trusted-proxy and --viewer' : `--viewer ${address}`;
  // At any other instance, the option would contradict theirs.
  const where =
    rules.closedBy === 'options'
      ? `add ${options} at each instance that sets the viewers or their token`
      : `start an instance with ${options}`;
  return `${causeFor(caller, rules)}; ${where}, or ${withToken}`;
}

function causeFor({ rights, origin }: Caller, { closedBy }: RulesInForce): string {
  if (origin.address === undefined) return 'this request seems to come through a proxy or tunnel';
  if (rights === 'viewer') return 'only named viewers may read the addresses of peers';
  return closedBy === undefined ? 'public addresses and the router may not read this tracker' : CAUSES[closedBy];
}

const CAUSES = {
  options: 'only named viewers may read this tracker',
  'earlier-options': 'this tracker stays closed, because it once had --viewer or a viewer token',
  private: 'this tracker is private',
  joining: "this instance does not know its cluster's rules of access yet",
} as const;
