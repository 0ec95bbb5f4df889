// BEP 47 says that a link's target starts at the torrent's folder. But libtorrent 2.0 writes a target as the disk has it,
// starting at the link's folder, and reads both forms. So the form that leads to something in the torrent counts here too.
// It also drops the first slash of an absolute target. Such a link arrives as a broken link inside the folder.

import type { TorrentEntries } from './torrent-entries.ts';

type Path = readonly string[];

/**
 * Returns the path inside the content's folder that a link's target means, even if nothing is there.
 * @param folder the one that has the link
 * @returns undefined if the target could lead outside
 */
export function placeOfTarget(folder: Path, target: string, entries: TorrentEntries): Path | undefined {
  if (target.startsWith('/')) return undefined;
  const steps = target.split('/');
  // BEP 47 allows no such names.
  const startsAtLink = steps[0] === '.' || steps[0] === '..';
  const starts = startsAtLink ? [folder, []] : [[], folder];
  const places = starts.map((start) => walk(start, steps, entries)).filter((place) => place !== undefined);
  return (
    places.find((place) => entries.kindAt(place) !== undefined) ??
    places.find((place) => entries.kindOnWayTo(place) === 'link') ??
    places.at(0)
  );
}

/** As in a manifest, `..` may only leave a real folder: after a link, it could lead anywhere. */
function walk(start: Path, steps: Path, entries: TorrentEntries): Path | undefined {
  const place = [...start];
  for (const step of steps) {
    if (step === '' || step === '.') continue;
    if (step !== '..') place.push(step);
    else if (place.length > 0 && entries.kindAt(place) === 'folder') place.pop();
    else return undefined;
  }
  return place;
}
