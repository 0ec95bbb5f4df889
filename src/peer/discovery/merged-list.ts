import type { ContentsPage, ContentsQuery, ListedContent } from './cluster/cluster-api.ts';
import type { NearbyContent } from './local/nearby-contents.ts';

/** As in the cluster's search. */
const MIN_SHA1_PREFIX = 4;
/**
 * Where a merged page ends: the number of local contents so far, and the cluster's own cursor. The cluster's cursors
 * have no `~`.
 */
const CURSOR = /^(\d{1,9})~(.*)$/s;

/**
 * Combines the cluster's list with what the peers of this network have. Pass each listed content through `annotated`;
 * `rest` then returns the others. It leaves out a content that exists only as downloaded copies if the cluster lists
 * its name: that is an older version.
 */
export function besideCluster(nearby: readonly NearbyContent[]) {
  const bySha1 = Map.groupBy(nearby, ({ sha1 }) => sha1);
  const names = new Set(nearby.map(({ name }) => name));
  const listed = new Set<NearbyContent>();
  const listedNames = new Set<string | null>();
  return {
    annotated<Content extends ListedContent>(
      content: Content,
    ): Content & Partial<Pick<NearbyContent, 'sharedBy' | 'origin'>> {
      if (names.has(content.name) && content.seeders > 0) listedNames.add(content.name);
      const here = bySha1.get(content.sha1)?.find(({ name }) => name === (content.name ?? name));
      if (!here) return content;
      listed.add(here);
      // Its peers may use another cluster, or none.
      const seeders = Math.max(content.seeders, here.seeders);
      return {
        ...content,
        name: here.name,
        size: content.size ?? here.size,
        seeders,
        sharedBy: here.sharedBy,
        origin: here.origin,
      };
    },
    rest: () => nearby.filter((each) => !listed.has(each) && (each.sharedAt !== null || !listedNames.has(each.name))),
  };
}

/**
 * Returns a page of the cluster's list with the local contents in their places.
 * @param nearby all local contents; they say who shared the listed ones
 * @param unlisted those of them to add to the list
 * @param askCluster undefined if there is no cluster
 */
export async function mergedPage(
  query: ContentsQuery,
  nearby: readonly NearbyContent[],
  unlisted: readonly NearbyContent[],
  askCluster: ((query: ContentsQuery) => Promise<ContentsPage>) | undefined,
): Promise<ContentsPage> {
  const { limit } = query;
  const compare = orderOf(query);
  const local = unlisted.filter(matcherOf(query)).sort(compare);
  const [, count = '0', cursor = query.after] = CURSOR.exec(query.after ?? '') ?? [];
  const ask = (limit: number) => askCluster?.({ ...query, limit, after: cursor || undefined });
  const nothing = { contents: [], next: null, total: 0 };
  // After its end, the cluster is asked only for its total.
  const page: ContentsPage =
    cursor === END
      ? { ...nothing, total: (await askCluster?.({ ...query, limit: 1, after: undefined }))?.total ?? 0 }
      : ((await ask(limit)) ?? nothing);
  // The list may still have an entry without peers for a local content.
  const added = new Set(local.map(({ sha1 }) => sha1));
  const { annotated } = besideCluster(nearby);
  const contents: ListedContent[] = [];
  let ofCluster = 0;
  let ofLocal = Number(count);
  while (contents.length < limit) {
    const listed = page.contents.at(ofCluster);
    const near = local.at(ofLocal);
    if (!listed && (!near || page.next !== null)) break;
    if (near && (!listed || compare(near, listed) < 0)) contents.push(local[ofLocal++]);
    else if (!added.has(page.contents[ofCluster++].sha1)) contents.push(annotated(listed!));
  }
  const total = page.total === null ? null : page.total + local.length;
  if (local.length === 0) return { ...page, contents, next: page.next, total };
  const isAtEnd = ofCluster === page.contents.length && page.next === null;
  if (isAtEnd && ofLocal >= local.length) return { ...page, contents, next: null, total };
  if (isAtEnd) return { ...page, contents, next: `${ofLocal}~${END}`, total };
  // Only the cluster can say where a part of its page ends.
  const next = ofCluster === 0 ? cursor : ofCluster === page.contents.length ? page.next : (await ask(ofCluster))?.next;
  return { ...page, contents, next: `${ofLocal}~${next === null ? END : (next ?? '')}`, total };
}

/** In place of the cluster's cursor: its list is over. */
const END = '~';

function matcherOf({ name, search = '' }: ContentsQuery): (content: ListedContent) => boolean {
  if (name !== undefined) return (content) => (content.name ?? '').normalize().startsWith(name.normalize());
  const part = folded(search);
  const prefix = search.trim().toLowerCase();
  return ({ name, sha1 }) =>
    folded(name ?? '').includes(part) || (prefix.length >= MIN_SHA1_PREFIX && sha1.startsWith(prefix));
}

/** The order of the cluster's list: contents without the value come last, and ties are ordered by sha1. */
function orderOf({ sort = 'sha1', order }: ContentsQuery): (a: ListedContent, b: ListedContent) => number {
  const direction = order === 'desc' ? -1 : 1;
  const keyOf = (content: ListedContent) => {
    const value = content[sort as 'name' | 'size'];
    return typeof value === 'string' ? folded(value) : value;
  };
  return (a, b) => {
    const x = keyOf(a);
    const y = keyOf(b);
    if (x === y) return Number(a.sha1 > b.sha1) - Number(a.sha1 < b.sha1);
    if (x === null || y === null) return x === null ? 1 : -1;
    return x < y ? -direction : direction;
  };
}

function folded(name: string): string {
  return name.normalize().toLowerCase();
}
