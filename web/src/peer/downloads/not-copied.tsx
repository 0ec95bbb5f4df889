import { isIncomplete, type Lack, lackedPaths } from '../../../../src/peer/base/lacks.ts';
import { Banner } from '../../components/banner.tsx';
import { Name } from '../../components/text.tsx';

const WHAT = { file: 'Files', link: 'Links', folder: 'Folders', mode: 'Modes', time: 'Times' } as const;

/** Says what a download with all its bytes lacks. */
export function NotCopied({ lacks }: { lacks: readonly Lack[] }) {
  return (
    <Banner tone="warning" title={isIncomplete({ lacks }) ? 'The copy is incomplete' : 'The copy is not exact'}>
      {lacks.map((lack) => (
        <p key={`${lack.what} ${lack.reason}`}>
          {WHAT[lack.what]} {lack.targets ? 'without a target' : 'not copied'}: <Name value={lackedPaths(lack)} />;{' '}
          {lack.reason}.
        </p>
      ))}
    </Banner>
  );
}
