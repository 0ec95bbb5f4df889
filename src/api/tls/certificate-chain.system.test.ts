import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { examineChain } from './certificate-chain.ts';

test('follows a chain as clients do', { skip: missingPrograms('openssl') }, () => {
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
  const by = (issuer: string) => `-CA ${issuer}.pem -CAkey ${issuer}.key`;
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
  const { expiresAt } = examineChain(leaf + lower + upper + crossSigned, () => [root, oldRoot]);
  assert.equal(
    expiresAt,
    new X509Certificate(upper).validToDate.getTime(),
    'the first to expire of those that clients need',
  );
});
