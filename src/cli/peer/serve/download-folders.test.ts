import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { defaultDownloadFolders } from './download-folders.ts';

function newHome() {
  const home = temporaryFolder();
  process.env.HOME = home;
  delete process.env.XDG_CONFIG_HOME;
  return { home, data: join(home, '.local/share/swarmkeeper-peer/peer') };
}

test('a user without a Downloads folder gets one, instead of files in the hidden data folder', () => {
  const { home, data } = newHome();
  assert.deepEqual(defaultDownloadFolders(data, false), [join(home, 'Downloads')]);
});

test('the folder in which earlier releases saved files stays allowed', () => {
  const { home, data } = newHome();
  mkdirSync(join(data, 'downloads'), { recursive: true });
  assert.deepEqual(defaultDownloadFolders(data, false), [join(home, 'Downloads'), join(data, 'downloads')]);
});

test('the Downloads folder of the desktop counts while it exists', () => {
  const { home, data } = newHome();
  mkdirSync(join(home, '.config'));
  writeFileSync(join(home, '.config/user-dirs.dirs'), 'XDG_DOWNLOAD_DIR="$HOME/disk/Descargas"\n');
  assert.deepEqual(defaultDownloadFolders(data, false), [join(home, 'Downloads')]);
  mkdirSync(join(home, 'disk/Descargas'), { recursive: true });
  assert.deepEqual(defaultDownloadFolders(data, false), [join(home, 'disk/Descargas')]);
});

test('downloads go to the data folder if the user chose that, or has no home folder', () => {
  const { home, data } = newHome();
  assert.deepEqual(defaultDownloadFolders(data, true), [join(data, 'downloads')]);
  process.env.HOME = join(home, 'nonexistent');
  assert.deepEqual(defaultDownloadFolders(data, false), [join(data, 'downloads')]);
});
