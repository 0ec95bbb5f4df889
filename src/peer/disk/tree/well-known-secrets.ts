// Files and folders in which other programs keep passwords and private keys.

import { readFileSync, type StatsBase } from 'node:fs';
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

export function isGitConfig(path: string): boolean {
  return path.includes('config') && GIT_CONFIG.test(path);
}

/** Returns whether a file is the configuration of a git repository, and has a password or token. */
export function hasGitLogin(fullPath: string, { size }: StatsBase<bigint>): boolean {
  if (!isGitConfig(fullPath)) return false;
  if (size > MAX_GIT_CONFIG_BYTES) return true;
  const text = orNothing(() => readFileSync(fullPath, 'latin1'));
  return text === undefined || GIT_LOGINS.some((login) => login.test(text));
}
