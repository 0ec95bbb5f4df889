// Files and folders in which other programs keep passwords and private keys.

import { readFileSync, type StatsBase, statSync } from 'node:fs';
import { basename } from 'node:path';
import { orNothing } from '../system-errors.ts';
import { originalsOf } from './editor-copies.ts';

const NAMES: ReadonlySet<string> = new Set([
  ...['.ssh', '.gnupg', '.aws', '.azure', '.kube', '.password-store'],
  ...['.netrc', '.npmrc', '.pypirc', '.pgpass', '.my.cnf', '.git-credentials', '.vault-token', '.htpasswd'],
  ...['id_rsa', 'id_dsa', 'id_ecdsa', 'id_ed25519', '.env'],
]);
const EXTENSIONS = ['.kdbx', '.tfstate'];
const ENV_VARIANT = /^\.env\.(?!(?:example|sample|template|dist)$)/;
/** That of a working copy, of its submodules and worktrees, or of a bare repository. */
const GIT_CONFIG = /\.git[\\/](?:(?:modules|worktrees)[\\/].+[\\/])?config(?:\.worktree)?$/;
/** Certificates and public keys have these names too, so the text decides. */
const KEY_FILE = /(?:key|\.pem)$/i;
const MAX_KEY_FILE_BYTES = 64n << 10n;
const PRIVATE_KEY = /^-----BEGIN [A-Z ]*PRIVATE KEY/m;
const MAX_GIT_CONFIG_BYTES = 1n << 20n;
const GIT_LOGINS = [
  /:\/\/[^\s/@:]*:[^\s/@]+@/,
  // A token in place of the user's name. Names are shorter.
  /https?:\/\/[\w.-]{20,}@/i,
  // CI systems store their token as a header.
  /^\s*extraheader\s*=.*(?:authorization|token)/im,
  /\b(?:\w*pass|password|\w*token)\s*=\s*[^\s$]/i,
];

export function isSecretName(name: string): boolean {
  return isListed(name) || originalsOf(name).some(isListed);
}

function isListed(name: string): boolean {
  return NAMES.has(name) || ENV_VARIANT.test(name) || EXTENSIONS.some((each) => name.endsWith(each));
}

/** For a path that the user has named. The scan has the stats at hand, and asks `isSecretName` and `holdsSecret`. */
export function isSecretPath(fullPath: string): boolean {
  const stats = orNothing(() => statSync(fullPath, { bigint: true }));
  return isSecretName(basename(fullPath)) || (stats?.isFile() === true && holdsSecret(fullPath, stats));
}

/** Returns whether the text of a file with this path decides. */
export function mayHoldSecret(path: string, size: number | bigint): boolean {
  return isGitConfig(path) || isKeyFile(path, size);
}

/** Returns whether a file is a private key, or the configuration of a git repository with a password or token. */
export function holdsSecret(fullPath: string, { size }: StatsBase<bigint>): boolean {
  if (isGitConfig(fullPath)) return size > MAX_GIT_CONFIG_BYTES || hasGitLogin(textOf(fullPath));
  return isKeyFile(fullPath, size) && PRIVATE_KEY.test(textOf(fullPath) ?? '');
}

function isKeyFile(path: string, size: number | bigint): boolean {
  return size <= MAX_KEY_FILE_BYTES && KEY_FILE.test(path);
}

function isGitConfig(path: string): boolean {
  return path.includes('config') && GIT_CONFIG.test(path);
}

function hasGitLogin(text: string | undefined): boolean {
  return text === undefined || GIT_LOGINS.some((login) => login.test(text));
}

function textOf(fullPath: string): string | undefined {
  return orNothing(() => readFileSync(fullPath, 'latin1'));
}
