import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restartAdvice } from './other-release.ts';

const USER = '0::/user.slice/user-1000.slice/user@1000.service/app.slice';

test('a peer that systemd runs is restarted with systemctl', () => {
  const adviceFor = (group: string) => restartAdvice(undefined, `${group}/swarmkeeper-peer.service\n`, 'linux');
  assert.equal(adviceFor(USER), 'Run `systemctl --user restart swarmkeeper-peer.service`');
  assert.equal(adviceFor('0::/system.slice'), 'Run `sudo systemctl restart swarmkeeper-peer.service`');
});

test('any other peer is stopped and started with its data folder', () => {
  assert.equal(
    restartAdvice('/my data', `${USER}/terminal.scope\n`, 'linux'),
    "Run `swarmkeeper stop --data '/my data'`, then start it as before, for example with `swarmkeeper peer --background --data '/my data'`",
  );
});

test('on macOS and Windows, the advice covers a service too', () => {
  assert.match(restartAdvice(undefined, '', 'darwin'), /`launchctl load .*org\.swarmkeeper\.peer\.plist'?`$/);
  assert.match(restartAdvice(undefined, '', 'win32'), /`schtasks \/Run \/TN "Swarmkeeper peer of .*"`$/);
});
