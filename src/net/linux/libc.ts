import koffi from 'koffi';
import { type AddressFamily, authority } from '../address.ts';
import { ENDPOINT_BYTES } from '../udp/datagram-slots.ts';
import { SocketError } from '../udp/udp-socket.ts';
import { isMissingCall, nativeCall } from './native-calls.ts';
import { endpointPort, SOCKADDR_BYTES, writeEndpoint } from './socket-address.ts';

/**
 * Linux system calls for which Node has no fast equivalent: they handle datagrams and connections in batches, without an object
 * for each. Ask `hasNativeSockets` before using its sockets. Every call returns -1 on failure; `errno()` then returns the reason.
 */

export const socket: (domain: number, type: number, protocol: number) => number = nativeCall(
  'int socket(int domain, int type, int protocol)',
);
const bind: (fd: number, address: Uint8Array, bytes: number) => number = nativeCall(
  'int bind(int fd, const void *address, uint32_t bytes)',
);
export const listen: (fd: number, backlog: number) => number = nativeCall('int listen(int fd, int backlog)');
export const accept4: (fd: number, address: Uint8Array, bytes: Uint32Array, flags: number) => number = nativeCall(
  'int accept4(int fd, void *address, void *bytes, int flags)',
);
const getsockname: (fd: number, address: Uint8Array, bytes: Uint32Array) => number = nativeCall(
  'int getsockname(int fd, void *address, void *bytes)',
);
export const setsockopt: (fd: number, level: number, option: number, value: Int32Array, bytes: number) => number =
  nativeCall('int setsockopt(int fd, int level, int option, const void *value, uint32_t bytes)');
const getsockopt: (fd: number, level: number, option: number, value: Uint32Array, bytes: Uint32Array) => number =
  nativeCall('int getsockopt(int fd, int level, int option, void *value, void *bytes)');
export const recvmmsg: (fd: number, messages: number, count: number, flags: number, timeout: null) => number =
  nativeCall('int recvmmsg(int fd, uint64_t messages, uint32_t count, int flags, void *timeout)');
export const sendmmsg: (fd: number, messages: number, count: number, flags: number) => number = nativeCall(
  'int sendmmsg(int fd, uint64_t messages, uint32_t count, int flags)',
);
export const sendmsg: (fd: number, message: number, flags: number) => number = nativeCall(
  'int64_t sendmsg(int fd, uint64_t message, int flags)',
);
export const connect: (fd: number, address: Uint8Array, bytes: number) => number = nativeCall(
  'int connect(int fd, const void *address, uint32_t bytes)',
);
export const recv: (fd: number, buffer: Uint8Array, bytes: number, flags: number) => number = nativeCall(
  'intptr_t recv(int fd, void *buffer, size_t bytes, int flags)',
);
export const send: (fd: number, buffer: Uint8Array, bytes: number, flags: number) => number = nativeCall(
  'intptr_t send(int fd, const void *buffer, size_t bytes, int flags)',
);
/** Ends the process immediately, whatever its threads are doing. Returns if the call is missing. */
export const exitAtOnce: (code: number) => void = nativeCall('void _exit(int code)');
export const shutdown: (fd: number, how: number) => number = nativeCall('int shutdown(int fd, int how)');
export const close: (fd: number) => number = nativeCall('int close(int fd)');

const madvise: (address: number, bytes: number, advice: number) => number = nativeCall(
  'int madvise(uint64_t address, size_t bytes, int advice)',
);
/** Only glibc has this function, and only glibc needs it. */
const mallocTrim: (keepBytes: number) => number = nativeCall('int malloc_trim(size_t keepBytes)');

const memmove: (to: Uint8Array, from: Uint8Array, bytes: number) => number | bigint = nativeCall(
  'uint64_t memmove(void *to, const void *from, size_t bytes)',
);

/**
 * Returns the memory address of the first byte. The garbage collector never moves the memory of an ArrayBuffer, so the address is
 * valid for as long as the buffer is referenced. The view must cover a whole buffer of at least 64 bytes.
 */
export function addressOf(bytes: Uint8Array): number {
  return Number(memmove(bytes, bytes, 0));
}

/** Tries each call that sockets need, with arguments that make it do nothing. */
export function hasSocketCalls(): boolean {
  const NONE = -1;
  const bytes = new Uint8Array(64);
  const length = new Uint32Array(1);
  const calls = [
    () => addressOf(bytes),
    () => socket(NONE, SOCK_DGRAM, 0),
    () => bind(NONE, bytes, 0),
    () => listen(NONE, 0),
    () => accept4(NONE, bytes, length, ACCEPT_FLAGS),
    () => getsockname(NONE, bytes, length),
    () => setsockopt(NONE, 0, 0, new Int32Array(1), 0),
    () => getsockopt(NONE, 0, 0, length, length),
    () => recvmmsg(NONE, addressOf(bytes), 1, 0, null),
    () => sendmmsg(NONE, addressOf(bytes), 1, 0),
    () => sendmsg(NONE, addressOf(bytes), 0),
    () => connect(NONE, bytes, 0),
    () => recv(NONE, bytes, 0, 0),
    () => send(NONE, bytes, 0, 0),
    () => shutdown(NONE, SHUT_WR),
    () => close(NONE),
  ];
  return !calls.some((call) => isMissingCall(call()));
}

const AF_INET = 2;
const AF_INET6 = 10;
export const SOCK_STREAM = 1;
export const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
export const SOCK_CLOEXEC = 0o2000000;
export const SOL_SOCKET = 1;
export const SO_REUSEADDR = 2;
export const SO_SNDBUF = 7;
export const SO_RCVBUF = 8;
export const SO_REUSEPORT = 15;
const SO_ATTACH_FILTER = 26;
export const SO_SNDBUFFORCE = 32;
export const SO_RCVBUFFORCE = 33;
export const SO_ATTACH_REUSEPORT_CBPF = 51;
export const SO_MEMINFO = 55;
export const IPPROTO_TCP = 6;
export const TCP_DEFER_ACCEPT = 9;
const IPPROTO_IP = 0;
const IP_MTU_DISCOVER = 10;
const IP_RECVERR = 11;
const IP_MTU = 14;
const IP_ADD_MEMBERSHIP = 35;
const IP_MULTICAST_ALL = 49;
const IPPROTO_IPV6 = 41;
const IPV6_MTU_DISCOVER = 23;
const IPV6_MTU = 24;
const IPV6_RECVERR = 25;
const IPV6_V6ONLY = 26;
export const SOL_UDP = 17;
export const UDP_SEGMENT = 103;
export const UDP_GRO = 104;
export const MSG_TRUNC = 0x20;
export const MSG_DONTWAIT = 0x40;
export const MSG_ERRQUEUE = 0x2000;
export const MSG_NOSIGNAL = 0x4000;
export const MSG_MORE = 0x8000;
export const SHUT_WR = 1;

export const { EAGAIN, EINTR, EMFILE, EMSGSIZE, ENFILE } = koffi.os.errno as Record<string, number>;
const { ECONNRESET, EPIPE } = koffi.os.errno as Record<string, number>;

/** Returns true if the last call, which had this result, found its connection reset. Data that arrived earlier can still be read. */
export function wasReset(result: number): boolean {
  return result < 0 && [ECONNRESET, EPIPE].includes(errno());
}

export function errno(): number {
  return koffi.errno();
}

/** Converts the current errno into an error. @param what the operation that failed, e.g. `cannot listen on port 80` */
export function systemError(what: string): SocketError {
  const number = koffi.errno();
  const code = Object.entries(koffi.os.errno).find(([, value]) => value === number)?.[0] ?? `errno ${number}`;
  return new SocketError(code, `${what}: ${code}`);
}

export function setOption(fd: number, level: number, option: number, value: number): boolean {
  return setsockopt(fd, level, option, Int32Array.of(value), 4) === 0;
}

/** Reads a socket option of several words into `value`. Returns false if the kernel does not support the option. */
export function readOption(fd: number, level: number, option: number, value: Uint32Array): boolean {
  return getsockopt(fd, level, option, value, Uint32Array.of(value.byteLength)) === 0;
}

/**
 * Attaches a classic BPF program to a socket, in place of an earlier one. The kernel drops the datagrams that it rejects before
 * they reach the receive buffer.
 * @param program instructions as struct sock_filter, two words each
 * @param option SO_ATTACH_REUSEPORT_CBPF for a program that chooses among the sockets of a shared port instead
 */
export function attachFilter(fd: number, program: Uint32Array, option = SO_ATTACH_FILTER): boolean {
  // At least 16 words, because `addressOf` needs a buffer of 64 bytes.
  const instructions = new Uint32Array(Math.max(16, program.length));
  instructions.set(program);
  const address = addressOf(new Uint8Array(instructions.buffer));
  // struct sock_fprog: the number of instructions and their address.
  const description = Int32Array.of(program.length / 2, 0, (address % 2 ** 32) | 0, address / 2 ** 32);
  return setsockopt(fd, SOL_SOCKET, option, description, description.byteLength) === 0;
}

/**
 * Asks the kernel to use huge pages for a large array that is read at random. With 4 KiB pages, most reads would also miss the
 * TLB, which costs more than the data access itself on a virtual machine. The kernel may refuse this, which is harmless.
 * The request includes the room into which the array's buffer can grow. The buffer must not be empty.
 */
export function adviseHugePages(array: ArrayBufferView): void {
  const PAGE_BYTES = 4096;
  const MADV_HUGEPAGE = 14;
  const start = addressOf(new Uint8Array(array.buffer as ArrayBuffer));
  if (start < 0) return;
  const aligned = Math.ceil(start / PAGE_BYTES) * PAGE_BYTES;
  const end = Math.floor((start + array.buffer.maxByteLength) / PAGE_BYTES) * PAGE_BYTES;
  madvise(aligned, end - aligned, MADV_HUGEPAGE);
}

/**
 * Returns freed memory of all threads to the system, including small fragments. This takes a few milliseconds, during which other
 * threads may have to wait to allocate memory.
 */
export function releaseFreedMemory(): void {
  mallocTrim(0);
}

export interface Poll {
  pause(): void;
  resume(): void;
  close(): void;
}

/**
 * Calls back in the event loop while the descriptor is readable. Keep the handle: once garbage-collected, it stops.
 * @param onReadable receives a status other than 0 if the descriptor has an error, which pauses the poll
 */
export function pollReadable(fd: number, onReadable: (status: unknown) => void): Poll {
  const handle = koffi.node.poll(fd, { readable: true }, onReadable);
  return {
    pause: () => handle.stop(),
    resume: () => handle.start({ readable: true }, onReadable),
    close: closeBeforeExit(() => handle.close()),
  };
}

const openPolls = new Set<() => void>();
const stopPolls = () => {
  for (const stop of openPolls) stop();
};

/**
 * Stops a poll when its thread exits, because an event after the end of JavaScript would crash the process.
 * @returns a function that stops it earlier; can be called twice
 */
function closeBeforeExit(stop: () => void): () => void {
  if (openPolls.size === 0) process.on('exit', stopPolls);
  openPolls.add(stop);
  return () => {
    if (!openPolls.delete(stop)) return;
    stop();
    if (openPolls.size === 0) process.off('exit', stopPolls);
  };
}

/**
 * Calls back in the event loop while the descriptor is readable or has an error. `pollReadable` would stop at the first error. The
 * callback must read the error, or it is called again immediately.
 */
export function pollWithErrors(fd: number, onReady: () => void): { close(): void; ref(): void; unref(): void } {
  // Besides the events, the callback receives a status first, which the declaration lacks.
  const onEvent = (status: unknown) => {
    // koffi's callbacks are not Node's. Queued ticks and microtasks would not run after them, but in their middle: whenever
    // Node's native code, such as that of TLS, calls back into JavaScript.
    setImmediate(() => {
      if (!isClosed) onReady();
      if (status !== 0 && !isClosed) handle.start({ readable: true }, onEvent);
    });
  };
  let isClosed = false;
  const handle = koffi.node.poll(fd, { readable: true }, onEvent);
  const stop = () => {
    isClosed = true;
    handle.close();
  };
  return {
    close: closeBeforeExit(stop),
    ref: () => handle.ref(),
    unref: () => handle.unref(),
  };
}

/** Makes the kernel report ICMP errors about datagrams that the socket sent. Read them with MSG_ERRQUEUE. */
export function reportErrors(fd: number, family: AddressFamily): void {
  if (family === 4) setOption(fd, IPPROTO_IP, IP_RECVERR, 1);
  else setOption(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
}

/** Chooses whether datagrams that are too long for their path are lost. Otherwise the kernel splits them. */
export function forbidSplitting(fd: number, family: AddressFamily, isForbidden: boolean): void {
  const [WANT, PROBE] = [1, 3];
  const value = isForbidden ? PROBE : WANT;
  if (family === 4) setOption(fd, IPPROTO_IP, IP_MTU_DISCOVER, value);
  else setOption(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, value);
}

/** Makes sending an IPv4 datagram fail with EMSGSIZE if the kernel knows that it is too long for its path. */
export function refuseLongDatagrams(fd: number): void {
  const DO = 2;
  setOption(fd, IPPROTO_IP, IP_MTU_DISCOVER, DO);
}

/** Returns the longest IP packet that the route to an endpoint carries, as far as the kernel knows. Undefined if there is no route. */
export function routeMtu(family: AddressFamily, endpoint: Uint8Array): number | undefined {
  const fd = socket(domainOf(family), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return undefined;
  const value = new Uint32Array(1);
  // This only chooses the route and sends nothing.
  const isKnown =
    connect(fd, endpoint, SOCKADDR_BYTES[family]) === 0 &&
    (family === 4 ? readOption(fd, IPPROTO_IP, IP_MTU, value) : readOption(fd, IPPROTO_IPV6, IPV6_MTU, value));
  close(fd);
  return isKnown ? value[0] : undefined;
}

export function domainOf(family: AddressFamily): number {
  return family === 4 ? AF_INET : AF_INET6;
}

/** Accepted connections are non-blocking, and child processes do not inherit them. */
export const ACCEPT_FLAGS = SOCK_NONBLOCK | SOCK_CLOEXEC;

/** Opens a non-blocking socket for one address family: an IPv6 socket does not accept IPv4. @throws {SocketError} */
export function openSocket(family: AddressFamily, type: number): number {
  const fd = socket(domainOf(family), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) throw systemError(`cannot open an IPv${family} socket`);
  if (family === 6) setOption(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
  if (type === SOCK_STREAM) setOption(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  return fd;
}

/** Binds the socket and returns its port. @throws {SocketError} if that fails, after closing the socket */
export function bindSocket(fd: number, family: AddressFamily, host: string, port: number): number {
  const endpoint = new Uint8Array(ENDPOINT_BYTES);
  writeEndpoint(endpoint, 0, family, host, port);
  const length = Uint32Array.of(ENDPOINT_BYTES);
  if (bind(fd, endpoint, SOCKADDR_BYTES[family]) < 0 || getsockname(fd, endpoint, length) < 0) {
    const error = systemError(`cannot bind ${authority(host, port)}`);
    close(fd);
    throw error;
  }
  return endpointPort(endpoint, 0);
}

/**
 * Joins an IPv4 group on the interface with the given address. The socket then receives nothing from other interfaces, even if
 * other sockets have joined the group there.
 * @throws {SocketError} if that fails, after closing the socket
 */
export function joinGroup(fd: number, group: string, interfaceAddress: string): void {
  setOption(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0);
  try {
    addMembership(fd, group, interfaceAddress);
  } catch (error) {
    close(fd);
    throw error;
  }
}

/** @throws {SocketError} if that fails, also if the socket has already joined the group there */
export function addMembership(fd: number, group: string, interfaceAddress: string): void {
  // struct ip_mreq: the group, then the address of the interface.
  const request = Uint8Array.from([...group.split('.'), ...interfaceAddress.split('.')], Number);
  if (setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, new Int32Array(request.buffer), request.length) < 0) {
    throw systemError(`cannot join ${group} on ${interfaceAddress}`);
  }
}
