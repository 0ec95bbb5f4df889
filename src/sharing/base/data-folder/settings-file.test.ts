import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DEFAULT_SETTINGS } from '../settings.ts';
import { SettingsFile } from './settings-file.ts';

const NAMES = '{"version":1,"name":"anna","labels":["front"]}';
const optionsWith = (settings: object) => JSON.stringify({ version: 1, settings, hadKeyVariable: false });

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

test('a change keeps the other settings, even those that another process has saved', () => {
  const folder = temporaryFolder();
  const file = new SettingsFile(folder);
  file.change({ name: 'anna', port: 6_881 });
  new SettingsFile(folder).change({ uploadRate: 2_048 });
  file.change({ seedRatio: 2 });
  assert.deepEqual(file.read(), { ...DEFAULT_SETTINGS, name: 'anna', port: 6_881, uploadRate: 2_048, seedRatio: 2 });
  file.replace({ port: 7 });
  assert.deepEqual(file.read(), { ...DEFAULT_SETTINGS, name: 'anna', port: 7 });
});

test('the former files of names and options open whole, and count only until the first change', () => {
  const options = { '--port': ['6881'], '--downloads': ['/a', '/b'], '--upload-rate': ['5'], '--download-rate': ['7'] };
  const folder = folderWith({ 'names.json': NAMES, 'options.json': optionsWith({ ...options, '--host': ['::1'] }) });
  const file = new SettingsFile(folder);
  const former = { port: 6_881, downloads: ['/a', '/b'], uploadRate: 5_120, downloadRate: 7_168 };
  const whole = { ...DEFAULT_SETTINGS, ...former, name: 'anna', labels: ['front'] };
  assert.deepEqual(file.read(), whole);
  file.change({ port: 0 });
  assert.deepEqual(file.read(), { ...whole, port: 0 });
  assert.ok(!existsSync(join(folder, 'names.json')));
});

test('of the former labels, those of the option were in force', () => {
  const folder = folderWith({ 'names.json': NAMES, 'options.json': optionsWith({ '--label': ['lab'] }) });
  assert.deepEqual(new SettingsFile(folder).read().labels, ['lab']);
});

test('a machine begins with the settings of the first one in its home folder, but not with its name', () => {
  const first = folderWith({ 'names.json': NAMES, 'options.json': optionsWith({ '--label': ['lab'] }) });
  const second = new SettingsFile(temporaryFolder(), first);
  assert.deepEqual(second.read(), { ...DEFAULT_SETTINGS, labels: ['lab'] });
  new SettingsFile(first).change({});
  second.change({ port: 7 });
  assert.deepEqual(second.read(), { ...DEFAULT_SETTINGS, labels: ['lab'], port: 7 });
  assert.equal(new SettingsFile(first).read().port, 0);
});

test('a file that an editor saved with a byte-order mark opens whole', () => {
  const folder = folderWith({ 'settings.json': '\ufeff{"version":1,\r\n"name":"Jörg"}' });
  assert.deepEqual(new SettingsFile(folder).read(), { ...DEFAULT_SETTINGS, name: 'Jörg' });
});

test('a file that is damaged, or from a later release, is named in the error and stays as it is', () => {
  const wrongValues = ['"port":65536', '"port":"7"', '"downloads":["here"]', '"uploadRate":-1', '"name":7', '"prot":7'];
  const damaged = {
    'settings.json': wrongValues.map((value) => `{"version":1,${value}}`),
    'names.json': ['{"version":1,"name":7,"labels":[]}', '{"version":1}'],
    'options.json': ['{"version":1}', optionsWith({ '--port': ['many'] })],
  };
  for (const [name, texts] of Object.entries(damaged)) {
    for (const text of ['', 'null', '{"version":1,', '{"version":2}', ...texts]) {
      const folder = folderWith({ [name]: text });
      const file = new SettingsFile(folder);
      const error = { code: 'BAD_SETTINGS', message: new RegExp(name) };
      assert.throws(() => file.read(), error, text);
      assert.throws(() => file.change({ port: 7 }), error, text);
      // `--fresh` has always been the remedy for damaged options.
      if (name === 'options.json') file.replace({});
      else assert.throws(() => file.replace({}), error, text);
      assert.equal(readFileSync(join(folder, name), 'utf8'), text);
    }
  }
});
