import type { Version } from '../../peer/base/versions/version.ts';
import type { SeededContent } from '../../peer/discovery/directory.ts';

/** An earlier version that some peer has completely. */
export interface WholeVersion {
  readonly sha1: string;
  /** Undefined if only the cluster has named it. A peer must then prove its key, and its number is unknown. */
  readonly version: Version | undefined;
}

/**
 * Returns the seeded versions between two numbers, the best first. The cluster lists only the newest version with
 * seeders, so a crashed publisher hides earlier versions there until its announce expires.
 * @param above the number that the follower has; 0 for none
 */
export function wholeVersions(seeded: readonly SeededContent[], newest: Version, above: number): WholeVersion[] {
  const others = seeded.filter(({ sha1 }) => sha1 !== newest.sha1);
  const signed = others
    .flatMap(({ versions }) => versions)
    .filter(({ key, number }) => key === newest.key && number > above && number < newest.number)
    .sort((a, b) => b.number - a.number);
  // Without its number, a version might be older than the one in the folder.
  const listed = above === 0 ? others.filter(({ listedKey }) => listedKey === newest.key) : [];
  // The cluster lists only the newest version that has seeders, also in other networks.
  const elsewhere = listed.filter(({ sha1 }) => !signed.some((each) => each.sha1 === sha1));
  // The cluster records no key if a follower has announced a version before its publisher did.
  const unsigned = above === 0 ? others.filter(({ listedKey, versions }) => !listedKey && versions.length === 0) : [];
  return [
    ...elsewhere.map(({ sha1 }) => ({ sha1, version: undefined })),
    ...signed.map((version) => ({ sha1: version.sha1, version })),
    ...unsigned.map(({ sha1 }) => ({ sha1, version: undefined })),
  ];
}
