// CI makes each check once, in the variants that differ most. `npm run test:soak -- --only variants` repeats it in the
// others. It finds the test files by their imports of this module.

const IS_SOAK = process.env.SOAK_VARIANTS === '1';

/**
 * Returns the variants in the soak, and none otherwise.
 * @example for (const transport of ['udp', ...inSoak('jms')]) test(...)
 */
export function inSoak<const Variants extends readonly unknown[]>(...variants: Variants): Variants[number][] {
  return IS_SOAK ? [...variants] : [];
}

/** Returns how large a test is, or how often it repeats a step. */
export function scaled<Size>({ usual, soak }: { readonly usual: Size; readonly soak: Size }): Size {
  return IS_SOAK ? soak : usual;
}
