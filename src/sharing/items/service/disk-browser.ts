// The peer's disk as the pages' picker shows it: a few places to start from, and the folders in them. It lists exactly
// what the pages may share. With a share folder, that folder is the only place.

import { readdir, realpath } from 'node:fs/promises';
import { basename, join, parse, relative, sep } from 'node:path';
import { PeerError } from '../../base/peer-error.ts';
import { isWithin, requireAbsolute } from './allowed-folders.ts';
import type { ServiceStatus } from './peer-service.ts';
import { type FolderListing, ShareFolder } from './share-folder.ts';

const MAX_DRIVES = 12;

type BrowsedFolders = Pick<ServiceStatus, 'shareFolder' | 'browseFolder' | 'downloadFolders'>;

interface NamedPath {
  readonly name: string;
  readonly path: string;
}

interface DiskPlace extends NamedPath {
  readonly kind: 'home' | 'downloads' | 'folder' | 'drive' | 'computer';
}

/** `DiskSchema` describes the fields. */
export interface DiskListing {
  readonly places: DiskPlace[];
  readonly trail: NamedPath[];
  readonly children: (FolderListing['entries'][number] & NamedPath)[];
  readonly isComplete: boolean;
}

/**
 * Lists a folder. In place of one that is missing or not allowed, it lists the first place.
 * @throws {PeerError} BAD_REQUEST; NOT_FOUND if it cannot be read
 */
export async function browseDisk(folders: BrowsedFolders, wanted?: string): Promise<DiskListing> {
  if (wanted !== undefined) requireAbsolute(wanted, 'path');
  const places = await existing(await placesOf(folders));
  if (places.length === 0) throw new PeerError('NOT_FOUND', 'the share folder is missing; connect its disk');
  const found = wanted && (await resolved(wanted));
  const path = found && places.some((place) => isWithin(place.path, found)) ? found : places[0].path;
  const [nearest] = places.filter((place) => isWithin(place.path, path)).sort((a, b) => b.path.length - a.path.length);
  const names = relative(nearest.path, path).split(sep).filter(Boolean);
  const { entries, isComplete } = await new ShareFolder(nearest.path).list(names.join('/'));
  const below = names.map((name, depth) => ({ name, path: join(nearest.path, ...names.slice(0, depth + 1)) }));
  const children = entries.map((each) => ({ ...each, path: join(path, each.name) }));
  return { places, trail: [nearest, ...below], children, isComplete };
}

async function placesOf({ shareFolder, browseFolder: home, downloadFolders }: BrowsedFolders): Promise<DiskPlace[]> {
  const place = (kind: DiskPlace['kind'], path: string, name = basename(path) || path) => ({ kind, name, path });
  if (shareFolder !== null) {
    // A link that has taken its place could lead anywhere.
    return (await resolved(shareFolder)) === shareFolder ? [place('folder', shareFolder)] : [];
  }
  const [downloads, ...others] = downloadFolders;
  return [
    ...(home === null ? [] : [place('home', home, 'Home')]),
    place('downloads', downloads, 'Downloads'),
    ...others.map((path) => place('folder', path)),
    place('computer', parse(home ?? downloads).root, 'Computer'),
    ...(await drives()).map((path) => place('drive', path)),
  ];
}

/** Returns where desktops mount USB sticks. The paths need not exist. */
async function drives(): Promise<string[]> {
  if (process.platform === 'win32') return Array.from('DEFGH', (letter) => `${letter}:\\`);
  const user = process.env.USER;
  const parents = ['/Volumes', ...(user ? [`/media/${user}`, `/run/media/${user}`] : [])];
  // No system has all of these folders.
  const inside = async (parent: string) => (await readdir(parent).catch(() => [])).map((name) => join(parent, name));
  const paths = (await Promise.all(parents.map(inside))).flat();
  return paths.filter((path) => !basename(path).startsWith('.')).slice(0, MAX_DRIVES);
}

/** Resolves links, and drops the places that are missing or repeat another. */
async function existing(places: readonly DiskPlace[]): Promise<DiskPlace[]> {
  const paths = await Promise.all(places.map(({ path }) => resolved(path)));
  return paths.flatMap((path, index) => (path && paths.indexOf(path) === index ? { ...places[index], path } : []));
}

function resolved(path: string): Promise<string | undefined> {
  return realpath(path).catch(() => undefined);
}
