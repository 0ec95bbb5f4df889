import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { explainProblem } from '../warnings/https-warnings.ts';
import { examineChain } from './certificate-chain.ts';
import { CertificateFiles } from './certificate-files.ts';

const skip = missingPrograms('openssl');
const DAY_MS = 24 * 60 * 60 * 1_000;
const by = (issuer: string) => `-CA ${issuer}.pem -CAkey ${issuer}.key`;

/** `issue` makes a certificate with a new key, and `sign` another one for the same key. */
function newAuthority() {
  const cwd = temporaryFolder();
  const openssl = (line: string) => execFileSync('openssl', line.trim().split(' '), { cwd, stdio: 'pipe' });
  const sign = (name: string, days: number, more: string) => {
    openssl(`req -x509 -key ${name}.key -out ${name}.pem -subj /CN=${name} -days ${days} ${more}`);
    return readFileSync(join(cwd, `${name}.pem`), 'utf8');
  };
  const issue = (name: string, days: number, more = '') => {
    openssl(`genpkey -algorithm ed25519 -out ${name}.key`);
    return sign(name, days, more);
  };
  return { cwd, sign, issue };
}

test('follows a chain as clients do', { skip }, () => {
  const { sign, issue } = newAuthority();
  const root = issue('root', 900);
  const upper = issue('upper', 60, by('root'));
  const lower = issue('lower', 300, `${by('upper')} -addext authorityInfoAccess=caIssuers;URI:http://ca.example/`);
  const leaf = issue('leaf', 90, by('lower'));
  const direct = issue('direct', 90, by('root'));
  const oldRoot = issue('old', 900);
  const crossSigned = sign('root', 1, by('old'));

  const cases: [name: string, pem: string, trusted: string[], lacksIntermediate: boolean][] = [
    ['whole', leaf + lower + upper, [root], false],
    ['in another order', leaf + upper + lower, [root], false],
    ['alone', leaf, [root], true],
    ['without the first intermediate', leaf + upper, [root], true],
    ['without the second', leaf + lower, [root], true],
    ['with intermediates that only this machine has', leaf, [lower, upper, root], true],
    ['of a private authority', leaf + lower + upper, [], false],
    ['signed by a trusted root', direct, [root], false],
    ['with its unknown root', direct + root, [], false],
    ['self-signed', root, [], false],
  ];
  for (const [name, pem, trusted, expected] of cases) {
    assert.equal(examineChain(pem, () => trusted).lacksIntermediate, expected, name);
  }
  const { path } = examineChain(leaf + lower + upper + crossSigned, () => [root, oldRoot]);
  assert.deepEqual(
    path.map(({ role, name }) => `${role} ${name}`),
    ['server leaf', 'intermediate lower', 'intermediate upper', 'root root'],
  );
});

test('the copy of the root that lasts longest counts, from the store or from the file', { skip }, () => {
  const { sign, issue } = newAuthority();
  const root = issue('root', 10);
  const leaf = issue('leaf', 90, by('root'));
  const renewed = sign('root', 900, '');
  const oldRoot = issue('old', 1);
  const crossSigned = sign('root', 1, by('old'));
  const cases: [name: string, pem: string, trusted: string[], days: number][] = [
    ['trusted', leaf, [root], 10],
    ['appended', leaf + root, [], 10],
    ['renewed in the store', leaf + root, [root, renewed], 90],
    ['renewed in the file', leaf + root + renewed, [root], 90],
    ['with a needless cross-signed copy', leaf + crossSigned + oldRoot, [oldRoot, renewed], 90],
    ['with a needed cross-signed copy', leaf + crossSigned, [oldRoot], 1],
  ];
  for (const [name, pem, trusted, days] of cases) {
    const expiresAt = Math.min(...examineChain(pem, () => trusted).path.map((each) => each.expiresAt));
    assert.equal(Math.round((expiresAt - Date.now()) / DAY_MS), days, name);
  }
});

test('a warning names the certificate that expires, unless it is that of the server', { skip }, async () => {
  const cases: [days: [root: number, middle: number, leaf: number], onDay: number, cause: RegExp][] = [
    [[60, 900, 90], 55, /^depends on the root certificate "root", which expires on/],
    [[60, 900, 90], 61, /^depends on the root certificate "root", which expired on .*, so clients refuse it$/],
    [[900, 60, 90], 55, /^depends on the intermediate certificate "middle", which expires on/],
    [[900, 900, 90], 85, /^expires on/],
    [[60, 900, 90], 50, /^$/],
    [[62, 900, 60], 61, /^expired on/],
  ];
  for (const [[rootDays, middleDays, leafDays], onDay, cause] of cases) {
    const { cwd, issue } = newAuthority();
    const root = issue('root', rootDays);
    const middle = issue('middle', middleDays, by('root'));
    const certFile = join(cwd, 'chain.pem');
    writeFileSync(certFile, issue('leaf', leafDays, by('middle')) + middle + root);
    const files = await CertificateFiles.open({ certFile, keyFile: join(cwd, 'leaf.key') });
    const state = files.state(Date.now() + onDay * DAY_MS);
    assert.match(state.problems.map((each) => explainProblem(each, state).cause).join(), cause);
  }
});
