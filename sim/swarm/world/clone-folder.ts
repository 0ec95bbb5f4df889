import { DatabaseSync } from 'node:sqlite';
import type { Machine } from './machine.ts';

/** Copies a folder to the same path on another machine, with its databases, as a disk image does. No peer may use it. */
export function cloneFolder(from: Machine, to: Machine, folder: string): void {
  const top = from.disk.get(folder, 'open');
  to.disk.makeFolders(folder, top.mode);
  for (const [path, { kind, mode, bytes, database }] of top.walk(`${folder}/`)) {
    const copy = to.disk.create(path, 'open', kind, mode);
    copy.bytes = Buffer.from(bytes);
    if (!database) continue;
    const uri = `file:/${crypto.randomUUID()}?vfs=memdb`;
    copy.database = { uri, connection: to.world.resources.use(new DatabaseSync(uri)) };
    database.connection.prepare('VACUUM INTO ?').run(uri);
  }
}
