/** Manages a private tracker on this machine, as its site would. */
import { MAX_CHANGES } from '../src/api/private-schemas.ts';
import { askChange } from '../src/cli/tracker-client/api-client.ts';

export function addressOf(port: number): { host: string; port: number } {
  return { host: '127.0.0.1', port };
}

export async function post(port: number, path: string, body: object): Promise<void> {
  await askChange(addressOf(port), `/api/v1/${path}`, { method: 'POST', body });
}

/** Makes the tracker private. The load generators use the number of a user as the passkey. */
export async function addUsers(port: number, count: number): Promise<void> {
  await post(port, 'site', { isPrivate: true });
  const users = Array.from({ length: count }, (_, id) => ({ id: String(id), passkey: String(id).padStart(32, '0') }));
  for (let at = 0; at < count; at += MAX_CHANGES)
    await post(port, 'users', { users: users.slice(at, at + MAX_CHANGES) });
}
