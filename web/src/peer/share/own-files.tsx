import { peer } from '../live/peer-live.ts';
import { type Audience, share } from '../peer-actions.ts';
import { FolderBrowser } from './folder-browser.tsx';
import { PathForm } from './path-form.tsx';

/** Shares or sends files that are already on the peer's machine. */
export function OwnFiles({ audience, onBegun }: { audience: Audience; onBegun?: () => void }) {
  const { shareFolder, browseFolder } = peer.status.value!;
  const verb = 'to' in audience ? 'Send' : 'Share';
  const begin = (what: Parameters<typeof share>[0]) => share(what, audience).then(() => onBegun?.());
  const isWatched = 'watch' in audience && audience.watch;
  const hint = `A folder includes everything in it.${isWatched ? '' : ' Do not change files while others download them.'}`;
  return (
    <>
      {browseFolder !== null && <FolderBrowser verb={verb} onChoose={(entry) => begin({ entry })} />}
      {shareFolder === null && <PathForm verb={verb} hint={hint} onChoose={(path) => begin({ path })} />}
    </>
  );
}
