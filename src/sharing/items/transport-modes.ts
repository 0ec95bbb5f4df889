// For the declarations of commands, which must not load a peer.

export { TRANSPORT_MODES } from '../../peer/base/transport/transport-mode.ts';
