import { useEffect } from 'preact/hooks';
import { ApiFailure, apiOrigin, getJson } from '../api/api-client.ts';

const ASK_MS = 3_000;

/**
 * For pages that have lost their server: loads the page again if the server is there but wants the user to sign in again, for example after
 * a restart. A refused event stream gives no reason, but a plain request does.
 * @param path a resource that only people who have signed in can read
 */
export function useSignInAgain(path: string): void {
  useEffect(() => {
    const timer = setInterval(async () => {
      const failure = await getJson(path).catch((error: unknown) => error);
      // While the page's own instance is down, a reload would leave nothing to sign in with.
      if (failure instanceof ApiFailure && failure.status === 401 && apiOrigin.value === '') location.reload();
    }, ASK_MS);
    return () => clearInterval(timer);
  }, [path]);
}
