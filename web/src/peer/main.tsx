import { render } from 'preact';
import { hideTokenOfLink, keepToken, tokenOfLink } from '../api/token.ts';
import { startRouting } from '../routing/router.ts';
import { showOnlyVisibleText } from '../visible-text.ts';
import { startPeerLive } from './live/peer-live.ts';
import { PeerApp } from './peer-app.tsx';
import { acceptDrops } from './share/uploads.ts';

// The graphical interface of a peer starts here.
showOnlyVisibleText();
const brought = tokenOfLink();
if (brought !== undefined) {
  keepToken(brought);
  hideTokenOfLink();
}
startRouting();
startPeerLive();
acceptDrops();
render(<PeerApp />, document.getElementById('app')!);
