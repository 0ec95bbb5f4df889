// `node:fs/promises` on the disk of the running process. The seed chooses when each call acts, and when it returns.

import { currentProcess } from '../world/process.ts';
import * as fs from './fs.ts';

export { constants } from 'node:fs';

export const access = delayed(fs.accessSync);
export const lstat = delayed(fs.lstatSync);
export const mkdir = delayed(fs.mkdirSync);
export const mkdtemp = delayed(fs.mkdtempSync);
export const readdir = delayed(fs.readdirSync);
export const readFile = delayed(fs.readFileSync);
export const readlink = delayed(fs.readlinkSync);
export const realpath = delayed(fs.realpathSync);
export const rename = delayed(fs.renameSync);
export const rm = delayed(fs.rmSync);
export const rmdir = delayed(fs.rmdirSync);
export const stat = delayed(fs.statSync);
export const statfs = delayed(fs.statfsSync);
export const utimes = delayed(fs.utimesSync);
export const writeFile = delayed(fs.writeFileSync);
export const opendir = delayed((path: string) => fs.readdirSync(path, { withFileTypes: true }));

export const open = delayed((...values: Parameters<typeof fs.openSync>) => {
  const fd = fs.openSync(...values);
  return {
    read: delayed((buffer: Buffer) => ({ buffer, bytesRead: fs.readSync(fd, buffer) })),
    write: delayed((bytes: Uint8Array, at: number, length: number, position: number) => ({
      bytesWritten: fs.writeSync(fd, bytes, at, length, position),
    })),
    truncate: delayed((length: number) => fs.ftruncateSync(fd, length)),
    writeFile: delayed((bytes: Uint8Array) => fs.writeSync(fd, bytes)),
    sync: delayed(() => fs.fsyncSync(fd)),
    close: delayed(() => fs.closeSync(fd)),
  };
});

function delayed<Values extends unknown[], Result>(call: (...values: Values) => Result) {
  return async (...values: Values): Promise<Result> => {
    await work();
    try {
      return call(...values);
    } finally {
      await work();
    }
  };
}

function work(): Promise<void> {
  const process = currentProcess();
  return new Promise((resolve) => process.after(process.machine.workMs(), resolve));
}
