/** Returns the identity of a manifest: the SHA-256 of its bytes, as 64 lowercase hexadecimal digits. */
export function manifestHash(bytes: Uint8Array): string {
  // Importing the module would add 5 to 8 ms to the start of the writing thread.
  return process.getBuiltinModule('node:crypto').hash('sha256', bytes);
}
