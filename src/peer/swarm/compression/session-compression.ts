import {
  type CompressedPart,
  encodePartHeader,
  encodeSpeed,
  PART_BYTES,
  parseCompressionMessage,
} from '../../../bittorrent/compression-messages.ts';
import { type Block, EXTENDED_HEADER_BYTES, writeExtendedHeader } from '../../../bittorrent/peer-wire.ts';
import { ZSTD } from '../session/extension-numbers.ts';
import type { SessionExtensions } from '../session/session-extensions.ts';
import type { ContentCompression } from './content-compression.ts';
import { FrameAssembly, interrupted } from './frame-assembly.ts';
import { FAST_BYTES_PER_SECOND, LinkGauge } from './link-gauge.ts';

/** The peer is told a new speed only if it differs from the last by this factor. */
const NOTABLE_FACTOR = 2;

type Extensions = Pick<SessionExtensions, 'numberOf' | 'send' | 'medium'>;

/** A part that has arrived, and what it adds to its block. */
export interface ArrivedPart {
  readonly block: Block;
  readonly isFirst: boolean;
  /** The whole frame, if this is its last part. */
  readonly frame: Uint8Array | undefined;
  /** Its length on the wire, and its share of the block's length. */
  readonly wireBytes: number;
  readonly blockBytes: number;
}

/** Both directions of `sk_zstd` on one connection. Each end tells the other how slowly the link delivers to it. */
export class SessionCompression {
  /** True if the last block from the peer was compressed. */
  isReceiving = false;
  readonly #content: ContentCompression;
  readonly #extensions: Extensions;
  readonly #gauge = new LinkGauge();
  #toldSpeed = Number.POSITIVE_INFINITY;
  #reportedSpeed = Number.POSITIVE_INFINITY;
  /** Defined between the parts of a block. */
  #assembly: FrameAssembly | undefined;

  constructor(content: ContentCompression, extensions: Extensions) {
    this.#content = content;
    this.#extensions = extensions;
    if (extensions.medium.hasWirelessEnd || content.hasSlowLink) this.#gauge.presumeSlow();
    this.#tellSpeed();
  }

  /** The block of which only some parts have arrived. */
  get arriving(): Block | undefined {
    return this.#assembly?.block;
  }

  /** True while the peer knows that it should compress what we request. */
  get isInvited(): boolean {
    return Number.isFinite(this.#toldSpeed);
  }

  /** The bytes per second at which our uploads reach the peer. Undefined if they should not be compressed. */
  get slowUploadSpeed(): number | undefined {
    if (this.#extensions.numberOf(ZSTD) === undefined) return undefined;
    const speed = Math.min(this.#reportedSpeed, ifSlow(this.#content.uploadLimit));
    return Number.isFinite(speed) ? speed : undefined;
  }

  /** Call this if the link is likely to be slow. A small job would be over before it is measured. */
  presumeSlow(): void {
    this.#gauge.presumeSlow();
    this.#tellSpeed();
  }

  /**
   * Call this for all bytes that arrive, before they are parsed.
   * @param waitedMs the time since the previous bytes
   * @param isWithinMessage true if those ended within a message
   */
  measure(bytes: number, waitedMs: number, isWithinMessage: boolean): void {
    const wasUnderWay = isWithinMessage || this.#assembly !== undefined;
    if (this.#gauge.arrived(bytes, wasUnderWay ? waitedMs : undefined)) this.#content.slowLinkMeasured();
    this.#tellSpeed();
  }

  /** Returns the messages that carry a frame; undefined if the peer has withdrawn the extension. */
  messagesOf(block: Block, frame: Uint8Array): Uint8Array[] | undefined {
    const number = this.#extensions.numberOf(ZSTD);
    if (number === undefined) return undefined;
    const partHeader = encodePartHeader(block, frame.length);
    const parts: Uint8Array[] = [];
    for (let at = 0; at < frame.length; at += PART_BYTES) {
      const data = frame.subarray(at, at + PART_BYTES);
      const head = new Uint8Array(EXTENDED_HEADER_BYTES + partHeader.length);
      head.set(partHeader, writeExtendedHeader(head, 0, number, partHeader.length + data.length));
      parts.push(head, data);
    }
    return parts;
  }

  /** @returns undefined unless the message is a part of a block @throws {CompressionError} */
  receive(payload: Uint8Array): ArrivedPart | undefined {
    const message = parseCompressionMessage(payload);
    if (message?.type === 'speed') this.#reportedSpeed = message.bytesPerSecond;
    return message?.type === 'part' ? this.#add(message) : undefined;
  }

  /** An ordinary block arrives. @throws {CompressionError} */
  plainBlockReceived(): void {
    if (this.#assembly) throw interrupted();
    this.isReceiving = false;
  }

  /** Tells the peer how slowly the link delivers, if that has changed. */
  #tellSpeed(): void {
    const speed = Math.min(this.#gauge.bytesPerSecond, ifSlow(this.#content.downloadLimit));
    const hasChanged = speed > this.#toldSpeed * NOTABLE_FACTOR || speed < this.#toldSpeed / NOTABLE_FACTOR;
    if (!hasChanged) return;
    this.#toldSpeed = speed;
    this.#extensions.send(ZSTD, encodeSpeed(speed));
  }

  #add(part: CompressedPart): ArrivedPart {
    const isFirst = this.#assembly === undefined;
    const assembly = this.#assembly ?? new FrameAssembly(part);
    const before = assembly.blockBytes;
    assembly.add(part);
    const { block, frame } = assembly;
    this.#assembly = frame ? undefined : assembly;
    this.isReceiving = true;
    return { block, isFirst, frame, wireBytes: part.data.length, blockBytes: assembly.blockBytes - before };
  }
}

/** A rate limit is a slow link too, unless it is high. */
function ifSlow(bytesPerSecond: number): number {
  return bytesPerSecond < FAST_BYTES_PER_SECOND ? bytesPerSecond : Number.POSITIVE_INFINITY;
}
