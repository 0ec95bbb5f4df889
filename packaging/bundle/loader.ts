// Becomes dist/loader.js, and loads the chunks of dist/program.js in every thread. Node's loader does not, because:
//
// - A running program loads code and starts threads long after its start. This loader keeps program.js open, so it
//   still reads the old release after npm or dpkg has replaced the file. The pages and native code come from the new
//   one.
// - Node's compile cache saves a module before it runs, so each start compiles its functions again. This cache includes
//   the functions that ran. It lies inside Node's, and is off if that is.
// - Node needs about 0.4 ms for each file, and `get` loads more than a hundred chunks. An `import` of a built-in module
//   also loads all its lazy parts. One file for each thread would need 15 to 25 MiB more, and eager compilation does
//   not help.

/** Where a chunk is in program.js. `start` counts the bytes after the first line, which is the table of all chunks. */
export type ChunkPlace = readonly [start: number, bytes: number, line: number, crc: number];

/** Stands for the keyword `import` in a chunk (chunk-function.ts). */
export interface Load {
  (specifier: string): Promise<object>;
  readonly meta: { readonly url: string; readonly dirname: string; resolve(url: string): string };
}

/** What the first thread has opened. The others use the same, even if the package has been upgraded in the meantime. */
interface Opened {
  /** Of program.js. The executable has an asset instead. */
  readonly fd: number | undefined;
  readonly tableCrc: number;
  /** Folder for compiled code, if any. */
  readonly cache: string | undefined;
}

/**
 * Returns the function that gives a chunk its `Load`. New threads run the text of this function, so it must use nothing outside itself.
 * @param dist the folder of program.js
 */
export function openProgram(dist: string, opened?: Opened): (chunk: string) => Load {
  const fs = process.getBuiltinModule('node:fs');
  const { createRequire, getCompileCacheDir } = process.getBuiltinModule('node:module');
  const { dirname, join, posix, sep } = process.getBuiltinModule('node:path');
  const { getRawAsset, isSea } = process.getBuiltinModule('node:sea');
  const { pathToFileURL } = process.getBuiltinModule('node:url');
  const { Script } = process.getBuiltinModule('node:vm');
  const { crc32 } = process.getBuiltinModule('node:zlib');
  /** Enough for more than a thousand chunks. */
  const MAX_TABLE_BYTES = 65_536;
  const CRC_BYTES = 4;
  /** By this time after its loading, a chunk has compiled the functions that a start needs. */
  const STARTED_MS = 1_000;

  const path = join(dist, 'program.js');
  const distUrl = pathToFileURL(join(dist, '/')).href;
  const requireLibrary = createRequire(path);
  const fd = opened?.fd ?? (isSea() ? undefined : fs.openSync(path, 'r'));
  // V8 counts each result as new memory, so a call for each chunk would cause many garbage collections.
  const asset = fd === undefined ? Buffer.from(getRawAsset('program.js') as ArrayBuffer) : undefined;
  const head = read(0, MAX_TABLE_BYTES);
  const tableLine = head.subarray(0, head.indexOf('\n') + 1);
  const tableCrc = opened?.tableCrc ?? crc32(tableLine);
  const tableBytes = tableLine.length;
  const places: Record<string, ChunkPlace> = JSON.parse(checked(tableLine, tableCrc).slice('//'.length));
  const nodeCache = getCompileCacheDir();
  const cache = opened
    ? opened.cache
    : nodeCache && join(nodeCache, `swarmkeeper-${crc32(isSea() ? process.execPath : dist)}`);
  const modules = new Map<string, Promise<object>>();
  const compiled: { name: string; script: InstanceType<typeof Script>; savedBytes: number }[] = [];
  let saving: NodeJS.Timeout | undefined;
  return loadFor;

  function loadFor(chunk: string): Load {
    const folder = chunk.slice(0, chunk.lastIndexOf('/') + 1);
    // A start resolves a thousand imports, nearly all within one folder.
    const nameOf = (path: string) => (path.startsWith('./') ? folder + path.slice(2) : posix.join(folder, path));
    const load = (specifier: string) => {
      const name = specifier.startsWith('.') ? nameOf(specifier) : specifier;
      if (!modules.has(name)) modules.set(name, evaluate(name));
      return modules.get(name)!;
    };
    const meta = {
      url: distUrl + chunk,
      get dirname() {
        return dirname(join(dist, chunk));
      },
      resolve,
    };
    return Object.assign(load, { meta });
  }

  /** Returns a URL from which a new thread can start the chunk. */
  function resolve(url: string): string {
    const settings = JSON.stringify([dist, { fd, tableCrc, cache }]);
    const entry = JSON.stringify(`./${url.slice(distUrl.length)}`);
    const code = `await (${openProgram})(...${settings})('loader.js')(${entry});\n//# sourceURL=loader.js`;
    return `data:text/javascript,${encodeURIComponent(code)}`;
  }

  async function evaluate(name: string): Promise<object> {
    // A chunk that is still starting must be in `modules` before it loads others.
    await undefined;
    if (name in places) return compile(name)(loadFor(name));
    const library = requireLibrary(name);
    return Object.create(library, { default: { value: library } });
  }

  function compile(name: string): (load: Load) => Promise<object> {
    const [start, bytes, lineOffset, crc] = places[name];
    const code = checked(read(tableBytes + start, bytes), crc);
    if (process.sourceMapsEnabled) {
      // biome-ignore lint/security/noGlobalEval: Node looks for the source map of evaluated code, but not for that of a Script.
      return globalThis.eval(
        `${code}//# sourceURL=${distUrl}${name}\n//# sourceMappingURL=${posix.basename(name)}.map`,
      );
    }
    const cachedData = cachedCode(name);
    const script = new Script(code, { filename: path, lineOffset, cachedData });
    const savedBytes = cachedData === undefined || script.cachedDataRejected ? 0 : cachedData.length;
    compiled.push({ name, script, savedBytes });
    if (cache !== undefined && savedBytes === 0) saveSoon();
    return script.runInThisContext();
  }

  function read(start: number, bytes: number): Buffer {
    if (asset) return asset.subarray(start, start + bytes);
    const buffer = Buffer.allocUnsafe(bytes);
    return buffer.subarray(0, fs.readSync(fd!, buffer, 0, bytes, start));
  }

  /** Package managers replace a file, which leaves an open one as it is. But `cp` writes into it. */
  function checked(text: Buffer, crc: number): string {
    if (crc32(text) === crc) return text.toString();
    const message = `${path} was overwritten or is damaged. Restart Swarmkeeper; if that does not help, install it again`;
    throw Object.assign(new Error(message), { code: 'PROGRAM_CHANGED' });
  }

  function cacheFile(name: string): string {
    return `${cache}${sep}${name.replace('/', '.').replace(/js$/, 'v8')}`;
  }

  /** V8 would run half-written code, or that of another text of the same length. The checksum covers both code and text. */
  function cachedCode(name: string): Buffer | undefined {
    if (cache === undefined) return undefined;
    try {
      const file = fs.readFileSync(cacheFile(name));
      const code = file.subarray(0, -CRC_BYTES);
      return file.readUInt32BE(code.length) === crc32(code, places[name][3]) ? code : undefined;
    } catch {
      return undefined;
    }
  }

  /** Does not wait for the exit alone, because a quick start matters most after a crash. */
  function saveSoon(): void {
    if (saving !== undefined) return;
    saving = setTimeout(save, STARTED_MS).unref();
    process.once('exit', save);
  }

  /** Saves all chunks, not only the new ones: a command that needs new chunks also calls other functions of the old ones. */
  function save(): void {
    clearTimeout(saving);
    saving = undefined;
    process.off('exit', save);
    try {
      fs.mkdirSync(cache!, { recursive: true, mode: 0o700 });
      for (const chunk of compiled) {
        const code = chunk.script.createCachedData();
        if (code.length <= chunk.savedBytes) continue;
        const crc = Buffer.alloc(CRC_BYTES);
        crc.writeUInt32BE(crc32(code, places[chunk.name][3]));
        fs.writeFileSync(cacheFile(chunk.name), code, { mode: 0o600 });
        fs.appendFileSync(cacheFile(chunk.name), crc);
        chunk.savedBytes = code.length;
      }
    } catch {
      // The next start is only slower.
    }
  }
}
