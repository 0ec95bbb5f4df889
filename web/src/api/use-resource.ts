import { Signal, useSignal, useSignalEffect } from '@preact/signals';
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { ApiFailure } from './api-client.ts';

export interface Resource<T> {
  /** The last loaded data. It stays available while the next is loading. */
  readonly data: T | undefined;
  /** Why the last attempt failed; undefined after a success. */
  readonly error: Error | undefined;
  /** True while a different resource than the one in `data` is loading, false while the same one is refreshed. */
  readonly busy: boolean;
  /** Loads the same resource again. */
  readonly reload: () => void;
  /** Ends a load in progress, for example before a request that deletes the resource. */
  readonly cancel: () => void;
}

/** Minimum time between two loads of the same resource, so that a busy cluster does not keep the page loading. */
const REFRESH_MS = 2_000;
/** Time until the next attempt if the server could not answer. */
const RETRY_MS = 5_000;

/**
 * Loads a resource when `key` changes, and refreshes it when `version` changes. Ignores replies that arrive too late. Tries again
 * if the server was busy or unreachable.
 * @param key identifies the resource; if undefined, nothing is loaded
 * @param version e.g. the commit index: a value, or a signal, whose changes then do not re-render the component
 * @param isOutdated whether a reply lacks changes that the server already has; the resource is then loaded again
 */
export function useResource<T>(
  key: string | undefined,
  load: (signal: AbortSignal) => Promise<T>,
  version?: unknown,
  isOutdated?: (data: T) => boolean,
): Resource<T> {
  const [loaded, setLoaded] = useState<{ key: string; data: T }>();
  const [error, setError] = useState<Error>();
  const current = useRef({ load, isOutdated });
  current.current = { load, isOutdated };
  const abort = useRef<AbortController>(undefined);
  const lastLoad = useRef(0);
  /** The load in progress, and whether `version` has changed since it began. */
  const loading = useRef<{ isOutdated: boolean }>(undefined);

  const start = useCallback(async () => {
    if (key === undefined) return;
    abort.current?.abort();
    const own = new AbortController();
    abort.current = own;
    lastLoad.current = Date.now();
    const attempt = { isOutdated: false };
    loading.current = attempt;
    const loadAgainIn = (delayMs: number) => {
      const timer = setTimeout(() => void latest.current(), delayMs);
      own.signal.addEventListener('abort', () => clearTimeout(timer));
    };
    try {
      const data = await current.current.load(own.signal);
      if (own.signal.aborted) return;
      setLoaded({ key, data });
      setError(undefined);
      if (attempt.isOutdated || current.current.isOutdated?.(data)) loadAgainIn(REFRESH_MS);
    } catch (failure) {
      if (own.signal.aborted) return;
      setError(failure instanceof Error ? failure : new Error(String(failure)));
      if (attempt.isOutdated || canPass(failure)) loadAgainIn(RETRY_MS);
    } finally {
      if (loading.current === attempt) loading.current = undefined;
    }
  }, [key]);

  const latest = useRef(start);
  latest.current = start;

  useEffect(() => {
    void start();
    return () => abort.current?.abort();
  }, [start]);

  const plain = useSignal<unknown>(undefined);
  const versions = version instanceof Signal ? version : plain;
  if (versions === plain) plain.value = version;
  // React to changes only, not to the first value.
  const seen = useRef(versions.peek());
  useSignalEffect(() => {
    const { value } = versions;
    if (value === seen.current) return;
    seen.current = value;
    // A load in progress may return data from before the change, so load again afterwards.
    const refresh = () => {
      // Starting over would keep a slow reply from ever arriving.
      if (loading.current !== undefined) loading.current.isOutdated = true;
      else void latest.current();
    };
    const timer = setTimeout(refresh, Math.max(0, lastLoad.current + REFRESH_MS - Date.now()));
    return () => clearTimeout(timer);
  });

  return {
    data: loaded?.data,
    error,
    busy: key !== undefined && loaded?.key !== key && error === undefined,
    reload: start,
    cancel: () => abort.current?.abort(),
  };
}

/** An `isOutdated` for replies to a query with `stale`. */
export function isAged({ ageMs = 0 }: { readonly ageMs?: number | undefined }): boolean {
  return ageMs > 0;
}

/** Whether another attempt can succeed although nothing else has changed. */
function canPass(failure: unknown): boolean {
  return failure instanceof ApiFailure && (failure.status === 0 || failure.status >= 500);
}
