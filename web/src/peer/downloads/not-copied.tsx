import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Name } from '../../components/text.tsx';
import { formatCount } from '../../formatting/numbers.ts';

const NAMED = 5;
const WHAT = { link: 'Links', folder: 'Folders', mode: 'Modes', time: 'Times' } as const;

/** Says what a complete download lacks. */
export function NotCopied({ groups }: { groups: NonNullable<PeerContentView['notCopied']> }) {
  return (
    <Banner tone="warning" title="The copy is not exact">
      {groups.map(({ what, reason, count, paths, targets }) => {
        const names = paths.slice(0, NAMED).map((path) => path || 'the top folder');
        return (
          <p key={`${what} ${reason}`}>
            {WHAT[what]} {targets ? 'without a target' : 'not copied'}: <Name value={names.join(', ')} />
            {count > names.length && ` and ${formatCount(count - names.length)} more`}; {reason}.
          </p>
        );
      })}
    </Banner>
  );
}
