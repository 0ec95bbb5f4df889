// Checks the JSON in operations without zod, which the threads that apply the log would otherwise have to load.

export type Check = (value: unknown) => boolean;

export const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
export const isText: Check = (value) => typeof value === 'string';
export const isFlag: Check = (value) => typeof value === 'boolean';
export const matching = (pattern: RegExp) => (value: unknown) => typeof value === 'string' && pattern.test(value);
export const orNull = (check: Check) => (value: unknown) => value === null || check(value);
export const optional = (check: Check) => (value: unknown) => value === undefined || check(value);
export const listOf = (check: Check) => (value: unknown) => Array.isArray(value) && value.every(check);
export const recordOf = (checks: Record<string, Check>) => (value: unknown) =>
  value instanceof Object && Object.entries(checks).every(([name, check]) => check(Reflect.get(value, name)));
