import { type Contents, ContentsSchema, MAX_PAGE } from '../../api/schemas.ts';
import type { Content } from '../../tracker/base/content.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { askApi } from '../tracker-client/api-client.ts';

/** Yields at least one page of a tracker's list, which may be empty, and at most `limit` contents in total. */
export async function* contentPages(tracker: TrackerAddress, limit: number): AsyncGenerator<readonly Content[]> {
  let left = limit;
  let next: string | null = null;
  do {
    const query = new URLSearchParams({ limit: String(Math.min(left, MAX_PAGE)) });
    if (next !== null) query.set('after', next);
    const page: Contents = await askApi(tracker, `/api/v1/contents?${query}`, ContentsSchema);
    yield page.contents;
    left -= page.contents.length;
    next = page.next;
  } while (next !== null && left > 0);
}
