// Runs in the self-contained executable: first as its main program, then at the start of each thread. The modules of the program are
// in an archive inside the executable. Once Node has mounted it, they load as if they were files. Nothing is unpacked to the disk.

const fs = require('node:fs');
const { enableCompileCache } = require('node:module');
const { join, posix } = require('node:path');
const { getRawAsset } = require('node:sea');
const { pathToFileURL } = require('node:url');
const { getSystemErrorMap, promisify } = require('node:util');
const { isMainThread } = require('node:worker_threads');
const { create, ZipProvider } = require('node:vfs');
const { constants, Script } = require('node:vm');
const { ZipBuffer } = require('node:zlib');

const [NO_ENTRY] = [...getSystemErrorMap()].find(([, [code]]) => code === 'ENOENT');

// While any virtual file system is mounted, Node 26.10 throws in these two functions, also for real files. Write streams call the first.
fs.writev = withVectors('bytesWritten', (fd, buffers, position, done) => {
  const joined = Buffer.concat(buffers);
  fs.write(fd, joined, 0, joined.length, position, done);
});
fs.readv = withVectors('bytesRead', (fd, buffers, position, done) => {
  const joined = Buffer.allocUnsafe(buffers.reduce((sum, { length }) => sum + length, 0));
  fs.read(fd, joined, 0, joined.length, position, (error, bytes = 0) => {
    let copied = 0;
    for (const buffer of buffers) copied += joined.copy(buffer, 0, copied, bytes);
    done(error, bytes);
  });
});

// As in bin/swarmkeeper. Only this user may write there, because this program runs the cached code.
const { HOME, XDG_CACHE_HOME, NODE_COMPILE_CACHE } = process.env;
if (isMainThread && HOME && !NODE_COMPILE_CACHE) {
  const cache = join(XDG_CACHE_HOME || join(HOME, '.cache'), 'swarmkeeper/node');
  try {
    fs.mkdirSync(cache, { recursive: true, mode: 0o700 });
    if (!process.geteuid || fs.statSync(cache).uid === process.geteuid()) enableCompileCache(cache);
  } catch {
    // The start is only slower.
  }
}

const archive = new ZipBuffer(getRawAsset('program.zip'));
const paths = new Set(['/']);
for (const name of archive.keys()) {
  for (let path = `/${name}`; !paths.has(path); path = posix.dirname(path)) paths.add(path);
}

/** Node looks for a module in many places, and ZipProvider goes through all names for each place where there is nothing. */
class IndexedProvider extends ZipProvider {
  statSync(path, options) {
    if (paths.has(path)) return super.statSync(archive.has(path.slice(1)) ? path : '/', options);
    const problem = { code: 'ENOENT', errno: NO_ENTRY, syscall: 'stat', path };
    throw Object.assign(new Error(`ENOENT: no such file or directory, stat '${path}'`), problem);
  }
}

const root = create(new IndexedProvider(archive)).mount();
// src/runtime/threads/start-thread.ts passes the URL of the thread's module. Every thread mounts the archive at the same place.
const entry = isMainThread ? pathToFileURL(`${root}/dist/cli/main.js`).href : process.argv.at(-1);
// A direct import() in an executable finds only the modules of Node itself.
const load = new Script('(url) => import(url)', { importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER });
load.runInThisContext()(entry);

/** Gives `transfer` the signature of `fs.writev` and `fs.readv`. @param count the name of the number of bytes in a promised result */
function withVectors(count, transfer) {
  const call = (fd, buffers, position, callback = position) => {
    const views = buffers.map((each) => Buffer.from(each.buffer, each.byteOffset, each.byteLength));
    transfer(fd, views, typeof position === 'number' ? position : null, (error, bytes) =>
      callback(error, bytes, buffers),
    );
  };
  call[promisify.custom] = (fd, buffers, position) =>
    new Promise((resolve, reject) => {
      call(fd, buffers, position, (error, bytes) => (error ? reject(error) : resolve({ [count]: bytes, buffers })));
    });
  return call;
}
