import type { PeerContent } from '../../content/peer-content.ts';
import type { Problem } from './policy.ts';

/** Returns why a followed download does not arrive, or cannot be followed. @param hasKey true once its publisher is known */
export function problemOfContent(content: PeerContent, hasKey: boolean): Problem | undefined {
  const { name = content.sha1, reason, reasonCode: code = 'PAUSED', state, version, versionDispute } = content;
  if (reason !== undefined)
    return { code, message: code === 'OTHER_PUBLISHER' ? reason : `${name} is incomplete: ${reason}` };
  if (hasKey) return undefined;
  if (versionDispute !== undefined) return { code: 'DISPUTED', message: versionDispute };
  if (content.isPrivate) return { code: 'NO_VERSIONS', message: `${name} is private, so it cannot be followed` };
  if (state !== 'seeding' || version) return undefined;
  const why = 'none of its peers knows a version of it. Its publisher must share it with Swarmkeeper 0.3.0 or later';
  return { code: 'NO_VERSIONS', message: `${name} is complete, but cannot be followed: ${why}` };
}
