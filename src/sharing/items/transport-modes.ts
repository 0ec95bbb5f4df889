// Commands may not import `src/peer`, and their declarations must not load a whole peer. So this file has nothing else.

export { TRANSPORT_MODES } from '../../peer/base/transport/transport-mode.ts';
