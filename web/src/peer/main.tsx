import { render } from 'preact';
import { parseRepliesWith } from '../api/parse-reply.ts';
import { hideTokenOfLink, keepToken, tokenOfLink } from '../api/token.ts';
import { startRouting } from '../routing/router.ts';
import { showOnlyVisibleText } from '../visible-text.ts';
import { startPeerLive } from './live/peer-live.ts';
import { parseForPages } from './page-remedies.ts';
import { PeerApp } from './peer-app.tsx';
import { acceptDrops } from './share/uploads.ts';

// The graphical interface of a peer starts here.
showOnlyVisibleText();
parseRepliesWith(parseForPages);
const brought = tokenOfLink();
if (brought !== undefined) {
  keepToken(brought);
  hideTokenOfLink();
}
startRouting();
startPeerLive();
acceptDrops();
render(<PeerApp />, document.getElementById('app')!);
