// Finds the files in what the user drops or chooses. Browsers reveal names and contents, but no paths on the disk.

/** A folder and the files in it, with their paths inside the folder. */
export interface DroppedFolder {
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  readonly files: readonly { readonly path: string; readonly file: File }[];
}

export type Dropped = File | DroppedFolder;

/** More files are refused: each is a request, and sharing the folder without copying it takes none. */
export const MAX_FOLDER_FILES = 5_000;

/** A folder has too many files to upload. */
export class TooManyFilesError extends Error {
  override readonly name = 'TooManyFilesError';
}

/** Returns the dropped files and folders. Call it during the event. @throws {TooManyFilesError} */
export async function readDropped(data: DataTransfer): Promise<Dropped[]> {
  // The browser empties `items` once the event is over.
  const items = [...data.items]
    .filter(({ kind }) => kind === 'file')
    .map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
  const dropped: Dropped[] = [];
  for (const { entry, file } of items) {
    if (entry?.isDirectory) dropped.push(await readFolder(entry as FileSystemDirectoryEntry));
    else if (file) dropped.push(file);
  }
  return dropped;
}

/** Returns the folder that the user chose with a file field. @throws {TooManyFilesError} */
export function chosenFolder(files: readonly File[]): DroppedFolder | undefined {
  const [first] = files;
  if (!first) return undefined;
  const withoutTop = ({ webkitRelativePath }: File) => webkitRelativePath.slice(webkitRelativePath.indexOf('/') + 1);
  const [name] = first.webkitRelativePath.split('/');
  return folderOf(
    name,
    files.map((file) => ({ path: withoutTop(file), file })),
  );
}

/** Returns its files for a preview. Their paths begin with its own name. */
export function filesIn(item: Dropped): { path: string; size: number }[] {
  if (item instanceof File) return [{ path: item.name, size: item.size }];
  return item.files.map(({ path, file }) => ({ path: `${item.name}/${path}`, size: file.size }));
}

/** Returns what is left of it; undefined if nothing is. @param paths as in `filesIn` */
export function without(item: Dropped, paths: ReadonlySet<string>): Dropped | undefined {
  if (item instanceof File) return paths.has(item.name) ? undefined : item;
  const files = item.files.filter(({ path }) => !paths.has(`${item.name}/${path}`));
  return files.length > 0 ? folderOf(item.name, files) : undefined;
}

async function readFolder(top: FileSystemDirectoryEntry): Promise<DroppedFolder> {
  const files: { path: string; file: File }[] = [];
  const visit = async (folder: FileSystemDirectoryEntry, path: string): Promise<void> => {
    const reader = folder.createReader();
    for (;;) {
      // Returns the entries in parts, and none at the end.
      const entries = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
      if (entries.length === 0) return;
      for (const entry of entries) {
        if (entry.isDirectory) await visit(entry as FileSystemDirectoryEntry, `${path}${entry.name}/`);
        else files.push({ path: path + entry.name, file: await fileOf(entry as FileSystemFileEntry) });
        if (files.length > MAX_FOLDER_FILES) throw tooMany(top.name);
      }
    }
  };
  await visit(top, '');
  return folderOf(top.name, files);
}

function fileOf(entry: FileSystemFileEntry): Promise<File> {
  return new Promise((resolve, reject) => entry.file(resolve, reject));
}

function folderOf(name: string, files: DroppedFolder['files']): DroppedFolder {
  if (files.length > MAX_FOLDER_FILES) throw tooMany(name);
  return { name, files, size: files.reduce((sum, { file }) => sum + file.size, 0) };
}

function tooMany(name: string): TooManyFilesError {
  return new TooManyFilesError(
    `${name} has more than ${MAX_FOLDER_FILES} files. Choose it from the list of your folders instead`,
  );
}
