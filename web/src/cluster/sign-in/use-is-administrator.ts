import type { CallerReply } from '../../../../src/api/schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { token } from '../../api/token.ts';
import { useResource } from '../../api/use-resource.ts';

/** Returns false until the instance has said so. */
export function useIsAdministrator(): boolean {
  // Only a token makes an administrator.
  const { data } = useResource(token.value || undefined, (signal) => getJson<CallerReply>('/api/v1/caller', signal));
  return data?.rights === 'administrator';
}
