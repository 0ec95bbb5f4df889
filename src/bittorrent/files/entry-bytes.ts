// The fixed parts of an entry of `files` in canonical encoding.

const encoder = new TextEncoder();

export function bytesOf(text: string): Uint8Array {
  return encoder.encode(text);
}

export const PLAIN = bytesOf('d6:lengthi');
export const EXECUTABLE = bytesOf('d4:attr1:x6:lengthi');
export const PAD = bytesOf('d4:attr1:p6:lengthi');
export const BEFORE_PATH = bytesOf('e4:pathl');
export const BEHIND_PATH = bytesOf('ee');
export const COLON = 0x3a;
export const ZERO = 0x30;
