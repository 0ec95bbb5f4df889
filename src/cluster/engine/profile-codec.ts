import type { MemberId } from '../consensus/identity.ts';
import { MalformedError } from '../transport/wire.ts';

/** Describes a member to the operator, also after its death. */
export interface MemberProfile {
  readonly id: MemberId;
  /** The run of the member that is described; see `Incarnation`. */
  readonly boot: number;
  readonly name: string;
  readonly address: string;
  readonly clientPort: number;
  readonly memberPort: number;
  /** See `MemberStatus.launch`. */
  readonly launch: string | undefined;
  /** See `MemberStatus.rules`. */
  readonly rules: string | undefined;
}

/** A longer description of a launch is left out. */
export const MAX_LAUNCH_LENGTH = 16_384;
const MAX_RULES_LENGTH = 65_536;
/** More than a cluster has members. */
export const MAX_PROFILES = 64;

/**
 * Returns the text of a message and of the file: JSON, with the profile of its writer first. Later releases may add fields. They raise
 * the version only if this release must neither read nor replace their text.
 */
export function encodeProfiles(profiles: readonly MemberProfile[]): string {
  return JSON.stringify({ version: VERSION, profiles });
}

/** @returns undefined if the text has a newer version @throws {MalformedError} */
export function decodeProfiles(text: string): MemberProfile[] | undefined {
  const { version, profiles } = parse(text);
  if (typeof version === 'number' && version > VERSION) return undefined;
  if (!Array.isArray(profiles) || profiles.length > MAX_PROFILES || !profiles.every(isProfile)) {
    throw new MalformedError('invalid profiles of instances');
  }
  return profiles.map(({ id, boot, name, address, clientPort, memberPort, launch, rules }) => {
    return { id, boot, name, address, clientPort, memberPort, launch, rules };
  });
}

const VERSION = 1;
const MAX_TEXT_LENGTH = 255;

function parse(text: string): Record<string, unknown> {
  try {
    return JSON.parse(text) ?? {};
  } catch (cause) {
    throw new MalformedError('the profiles of instances are not JSON', { cause });
  }
}

function isProfile(value: Partial<Record<keyof MemberProfile, unknown>> | null): value is MemberProfile {
  const { id, boot, name, address, clientPort, memberPort, launch = '', rules = '' } = value ?? {};
  return (
    [id, name, address].every((each) => isText(each, MAX_TEXT_LENGTH)) &&
    [clientPort, memberPort].every((each) => isCount(each, 65_535)) &&
    isCount(boot, Number.MAX_SAFE_INTEGER) &&
    isText(launch, MAX_LAUNCH_LENGTH) &&
    isText(rules, MAX_RULES_LENGTH)
  );
}

function isText(value: unknown, maxLength: number): boolean {
  return typeof value === 'string' && value.length <= maxLength;
}

function isCount(value: unknown, max: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max;
}
