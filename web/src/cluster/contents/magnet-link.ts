import type { Cluster } from '../../../../src/api/schemas.ts';
import { needPasskey } from '../../../../src/api/torrent-command.ts';

/** More trackers would make the link too long for chat programs. */
const MAX_TRACKERS = 6;

/** Returns a magnet link (BEP 9) with the cluster's announce URLs; undefined for a private tracker, which would refuse it. */
export function magnetLink(
  content: { sha1: string; name: string | null },
  { announceUrls }: Pick<Cluster, 'announceUrls'>,
): string | undefined {
  if (needPasskey(announceUrls)) return undefined;
  const parts = [
    `xt=urn:btih:${content.sha1}`,
    ...(content.name === null ? [] : [`dn=${encodeURIComponent(content.name.toWellFormed())}`]),
    ...announceUrls.slice(0, MAX_TRACKERS).map((url) => `tr=${encodeURIComponent(url)}`),
  ];
  return `magnet:?${parts.join('&')}`;
}
