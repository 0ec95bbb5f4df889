import { render } from 'preact';
import { startLive } from '../live/cluster-live.ts';
import { startRouting } from '../routing/router.ts';
import { showOnlyVisibleText } from '../visible-text.ts';
import { ClusterApp } from './cluster-app.tsx';
import { startPeerPages } from './peer-pages.tsx';
import { signInByLink } from './sign-in/sign-in.ts';

// The graphical interface of the cluster starts here.
showOnlyVisibleText();
startRouting();
await signInByLink();
startLive();
startPeerPages();
render(<ClusterApp />, document.getElementById('app')!);
