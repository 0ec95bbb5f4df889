/**
 * Fixed memory for received or outgoing datagrams: `capacity` slots of `stride` bytes, each with a length and the endpoint of
 * its sender or receiver. Handlers read and write the slots in place, so that nothing is allocated per datagram.
 *
 * An endpoint has the layout of Linux's sockaddr_in or sockaddr_in6 on every system, so copying its words copies the endpoint.
 */
export class DatagramSlots {
  readonly capacity: number;
  /** Bytes from one slot to the next, and thus the longest datagram that fits. */
  readonly stride: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The same memory as words in native byte order; `stride` is a multiple of four. */
  readonly words16: Uint16Array;
  readonly words32: Int32Array;
  /** Length of the datagram in each slot, bytes. */
  readonly lengths: Int32Array;
  readonly endpoints: Uint8Array;
  readonly endpointWords: Int32Array;
  readonly endpointWords16: Uint16Array;

  constructor(capacity: number, stride: number) {
    this.capacity = capacity;
    this.stride = stride;
    const datagrams = new ArrayBuffer(capacity * stride);
    const endpoints = new ArrayBuffer(capacity * ENDPOINT_BYTES);
    this.bytes = new Uint8Array(datagrams);
    this.view = new DataView(datagrams);
    this.words16 = new Uint16Array(datagrams);
    this.words32 = new Int32Array(datagrams);
    this.lengths = new Int32Array(capacity);
    this.endpoints = new Uint8Array(endpoints);
    this.endpointWords = new Int32Array(endpoints);
    this.endpointWords16 = new Uint16Array(endpoints);
  }

  /** Copies a datagram with its endpoint into another slot. */
  move(from: number, to: number): void {
    if (from === to) return;
    const { stride, lengths } = this;
    this.bytes.copyWithin(to * stride, from * stride, from * stride + lengths[from]);
    this.endpointWords.copyWithin(to * ENDPOINT_WORDS, from * ENDPOINT_WORDS, (from + 1) * ENDPOINT_WORDS);
    lengths[to] = lengths[from];
  }
}

/** Bytes from one endpoint to the next. */
export const ENDPOINT_BYTES = 32;
export const ENDPOINT_WORDS = ENDPOINT_BYTES / 4;
/** Offset of the port (2 bytes, network byte order) in an endpoint. */
export const ENDPOINT_PORT = 2;
/** Selects the port from an endpoint's first word; the other half is the address family. */
export const ENDPOINT_PORT_MASK = 0xffff_0000 | 0;
/** The address family in an endpoint's first two bytes, as Linux numbers them. */
export const ENDPOINT_FAMILY = { 4: 2, 6: 10 } as const;
/** Offset of the address in an endpoint: 4 bytes for IPv4, 16 for IPv6. */
export const ENDPOINT_ADDRESS = { 4: 4, 6: 8 } as const;
/** Leading words of an endpoint that are in use: family, port and address, and for IPv6 also flow and scope. */
export const ENDPOINT_USED_WORDS = { 4: 2, 6: 7 } as const;
