import koffi from 'koffi';

// Takes native calls away from the code that declares them afterwards. To do that in all threads of a process, start it with
// `--import` of this file, and WITHOUT_CALLS=all, or WITHOUT_CALLS=library to make their declarations fail.

/** A library lacks the symbol, or a kernel or its filter refuses the call. */
export type Absence = 'symbol' | 'ENOSYS' | 'EPERM';

/** The names of all functions that were declared so far. */
export const declaredCalls = new Set<string>();

let absenceOf: (name: string) => Absence | undefined = () =>
  process.env.WITHOUT_CALLS === 'all' ? 'symbol' : undefined;

export function takeAway(name: string, absence: Absence): void {
  absenceOf = (each) => (each === name ? absence : undefined);
}

const { load } = koffi;
const errors = koffi.os.errno as Record<string, number>;

function loadWithout(path: string | null): { func(prototype: string): unknown; symbol(name: string): unknown } {
  if (process.env.WITHOUT_CALLS === 'library') throw new Error('there is no binary for this system');
  const library = load(path);
  return {
    symbol: (name) => library.symbol(absenceOf(name) === 'symbol' ? `no_${name}` : name),
    func(prototype) {
      const [, name] = /(\w+)\(/.exec(prototype)!;
      declaredCalls.add(name);
      const absence = absenceOf(name);
      if (absence === undefined) return library.func(prototype);
      if (absence === 'symbol') return library.func(prototype.replace(`${name}(`, `no_${name}(`));
      return () => {
        koffi.errno(errors[absence]);
        return -1;
      };
    },
  };
}

Object.assign(koffi, { load: loadWithout });
