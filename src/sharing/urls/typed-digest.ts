// The ways in which people write one SHA-256.

const LABEL = /^sha2?-?256(?:sum)?(?:\s*[:=]\s*|-|\s+)/i;
const HEX = /^(?:0x)?[0-9a-f]{64}$/i;
const GROUPED_HEX = /^(?:[0-9a-f]{2,32}[\s:]+)+[0-9a-f]{2,32}$/i;
/** RFC 9530 puts it between colons. */
const BASE64 = /^:?([\w+/-]{43})=:?$/;
const NIX_ALPHABET = '0123456789abcdfghijklmnpqrsvwxyz';
/** Without a letter beyond `f`, it is a hexadecimal digest that was cut. */
const NIX_BASE32 = /^(?=.*[g-z])[01][0-9a-df-np-sv-z]{51}$/;
const LONGEST_VALUE = 200;
/** As `sha256sum`, BSD or OpenSSL, and `gpg --print-md` print it. */
const PASTED = [/^\\?([0-9a-f]{64})[ \t].*$/i, /^sha2?-?256 ?\(.*\) ?= ?(\S+)$/i, /^[^:\n]+:((?:\s+[0-9A-F]{8}){8})$/];

/** Returns the SHA-256 in lower-case hex if the text is one, or is a pasted line with one. */
export function typedDigest(text: string): string | undefined {
  const pasted = PASTED.map((form) => form.exec(text.trim())?.[1]).find(Boolean);
  return decodeDigest(pasted?.replaceAll(/\s/g, '') ?? text.trim());
}

/** Takes hex, Base64 or the Base32 of Nix, with or without a label such as `sha256:`. @returns lower-case hex */
export function decodeDigest(text: string): string | undefined {
  if (text.length > LONGEST_VALUE) return undefined;
  const value = text.replace(LABEL, '');
  const hex = GROUPED_HEX.test(value) ? value.replaceAll(/[\s:]/g, '') : value;
  if (HEX.test(hex)) return hex.slice(-64).toLowerCase();
  if (NIX_BASE32.test(value)) return fromNix(value);
  const base64 = BASE64.exec(value === text ? value : value.replace(/^[\w+/-]{43}$/, '$&='))?.[1];
  return base64 && Buffer.from(base64, 'base64').toString('hex');
}

/** Nix writes the digest as one little-endian number. */
function fromNix(value: string): string {
  const number = [...value].reduce((sum, digit) => sum * 32n + BigInt(NIX_ALPHABET.indexOf(digit)), 0n);
  return Buffer.from(number.toString(16).padStart(64, '0'), 'hex').reverse().toString('hex');
}
