import type { AddressFamily } from '../address.ts';
import type { BoundSocket } from '../bound-socket.ts';
import * as libc from './libc.ts';

/**
 * Opens `count` further sockets on the address and port of a bound one (SO_REUSEPORT). All that one address sends reaches the same socket.
 *
 * The first socket gets the option only now. Binding it has thus failed if another program had the port, even one that shares ports.
 * @param open returns another socket that has the option and is bound like the first; closes it before it throws
 * @throws {SocketError} after closing the further sockets
 */
export function sharePort(first: BoundSocket, count: number, open: () => number): BoundSocket[] {
  const others: BoundSocket[] = [];
  try {
    allowSharing(first.fd);
    while (others.length < count) others.push({ ...first, fd: open() });
    if (!libc.attachFilter(first.fd, steering(first.family, count), libc.SO_ATTACH_REUSEPORT_CBPF)) {
      throw libc.systemError('cannot divide clients among sockets');
    }
    return others;
  } catch (error) {
    for (const { fd } of others) libc.close(fd);
    throw error;
  }
}

export function allowSharing(fd: number): void {
  libc.setOption(fd, libc.SOL_SOCKET, libc.SO_REUSEPORT, 1);
}

/**
 * Returns a classic BPF program that hashes the source address to the number of a socket, in the order of their opening. The thread of the
 * first socket also works for all others, so its share shrinks as they become more. Clients on loopback reach another socket.
 */
function steering(family: AddressFamily, others: number): Uint32Array {
  const ofFirst = Math.max(0, SHARES + 1 - others);
  const program = [LOAD_WORD, NETWORK_HEADER + (family === 4 ? 12 : 8)];
  for (let word = 1; family === 6 && word < 4; word++) {
    program.push(MULTIPLY, GOLDEN_RATIO, KEEP, 0, LOAD_WORD, NETWORK_HEADER + 8 + 4 * word, ADD_KEPT, 0);
  }
  program.push(MULTIPLY, GOLDEN_RATIO, ADD, 2 ** 30, SHIFT_RIGHT, 16);
  program.push(MULTIPLY, ofFirst + others * SHARES, SHIFT_RIGHT, 16);
  program.push(ADD, SHARES - ofFirst, DIVIDE, SHARES, RETURN_RESULT, 0);
  return Uint32Array.from(program);
}

/** Of each further socket. */
const SHARES = 8;
const GOLDEN_RATIO = 0x9e37_79b1;

/** Instruction codes from linux/bpf_common.h, and SKF_NET_OFF from linux/filter.h. */
const LOAD_WORD = 0x20;
const ADD = 0x04;
const ADD_KEPT = 0x0c;
const MULTIPLY = 0x24;
const DIVIDE = 0x34;
const SHIFT_RIGHT = 0x74;
const KEEP = 0x07;
const RETURN_RESULT = 0x16;
const NETWORK_HEADER = -0x10_0000;
