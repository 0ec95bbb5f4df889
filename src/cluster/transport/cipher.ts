import { createCipheriv, createDecipheriv } from 'node:crypto';

// ChaCha20-Poly1305 (RFC 8439) for messages that consist of a readable head, the encrypted content, and a tag over both.

export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;
const CIPHER = 'chacha20-poly1305';

/** Returns the whole message. @param nonce never the same twice for one key */
export function encrypt(key: Buffer, nonce: Uint8Array, head: Uint8Array, content: Uint8Array): Buffer {
  const cipher = createCipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(head, { plaintextLength: content.length });
  return Buffer.concat([head, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

/** Returns the content, or undefined if the message has another key or was altered. @param body all that follows the head */
export function decrypt(key: Buffer, nonce: Uint8Array, head: Uint8Array, body: Uint8Array): Buffer | undefined {
  const contentBytes = body.length - TAG_BYTES;
  try {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(body.subarray(contentBytes));
    decipher.setAAD(head, { plaintextLength: contentBytes });
    const content = decipher.update(body.subarray(0, contentBytes));
    decipher.final();
    return content;
  } catch {
    return undefined;
  }
}
