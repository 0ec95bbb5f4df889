/** Whether this page came from a loopback address. The browser then runs on the peer's machine, or uses a tunnel to it. */
export const IS_LOOPBACK: boolean = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);
