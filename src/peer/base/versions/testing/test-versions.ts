import { hash } from 'node:crypto';
import { signingKey } from '../../../../runtime/ed25519.ts';
import { signVersion, type Version, type VersionedContent } from '../version.ts';

/** The same name always gives the same key. */
export function testSigner(name = 'publisher') {
  return signingKey(hash('sha256', name, 'buffer'));
}

export function testContent(text: string): VersionedContent {
  return { sha1: hash('sha1', text), manifest: hash('sha256', text), isPrivate: false };
}

/** A genuine version. By default, its content follows from its number. */
export function testVersion(number: number, changes: Partial<VersionedContent> & { by?: string } = {}): Version {
  return signVersion(testSigner(changes.by), { ...testContent(`version ${number}`), ...changes, number, epochMs: 1 });
}
