// Calls between a thread and the one that started it. A thread offers an interface of functions: `ThreadCalls` calls them,
// `answerCalls` implements them. Parameters and results are copied as by `structuredClone`; shared memory stays shared.

type Callable = (...parameters: never[]) => unknown;

/** An interface that contains only functions. */
export type Functions<Offered> = { readonly [Name in keyof Offered]: Callable };

export type ParametersOf<Call> = Call extends (...parameters: infer Parameters) => unknown ? Parameters : never;
export type ResultOf<Call> = Call extends (...parameters: never[]) => infer Result ? Result : never;

/** How a thread implements the interface that it offers: each function may also return a promise. */
export type Answers<Offered> = {
  readonly [Name in keyof Offered]: (
    ...parameters: ParametersOf<Offered[Name]>
  ) => ResultOf<Offered[Name]> | Promise<ResultOf<Offered[Name]>>;
};

/** `id` is undefined if the caller does not wait for an answer. An array is cheaper to copy than objects. */
export type CallMessage = readonly [id: number | undefined, name: string, ...parameters: unknown[]];

/** The last message to a thread. */
export const END = 'end';

export type ThreadMessage<Notice> =
  /** The ID of a call that has returned nothing. */
  | number
  | { readonly type: 'result'; readonly id: number; readonly result: unknown }
  | { readonly type: 'error'; readonly id: number; readonly error: SentError }
  /** The thread can do nothing more. */
  | { readonly type: 'failed'; readonly error: SentError }
  | { readonly type: 'notice'; readonly notice: Notice };

/** An error that another thread has thrown. It has its name and fields, but not its class: compare `code`. */
export interface ThrownError extends Error {
  readonly code?: string;
}

/** The fields of an error. `structuredClone` would drop its own fields, such as `code`. */
export type SentError = Readonly<Record<string, unknown>>;

export function toSent(error: unknown): SentError {
  if (!(error instanceof Error)) return { message: String(error) };
  const own = Object.entries(error).filter(([, value]) => isPlain(value));
  return { name: error.name, message: error.message, stack: error.stack, ...Object.fromEntries(own) };
}

export function fromSent({ message, ...fields }: SentError): ThrownError {
  return Object.assign(new Error(String(message)), fields);
}

/** Other values may be impossible to copy, and then the error itself would be lost. */
function isPlain(value: unknown): boolean {
  return Array.isArray(value) ? value.every(isPlain) : !['object', 'function', 'symbol'].includes(typeof value);
}

const MOVED = new WeakMap<object, ArrayBuffer[]>();

/**
 * Marks a parameter or a result, so that bytes in it move to the other thread. Copying tens of megabytes would hold up both threads.
 * @param bytes nobody may use them here afterwards. They are copied if they are only part of their buffer
 */
export function moving<Value extends object | undefined>(value: Value, ...bytes: (Uint8Array | undefined)[]): Value {
  const buffers = bytes.flatMap((each) => {
    const isWhole = each?.buffer instanceof ArrayBuffer && each.length > 0 && each.buffer.byteLength === each.length;
    return isWhole ? [each.buffer as ArrayBuffer] : [];
  });
  if (value && buffers.length > 0) MOVED.set(value, buffers);
  return value;
}

/** Returns the buffers that `moving` has marked for a value. */
export function movedWith(value: unknown): ArrayBuffer[] {
  return MOVED.get(value as object) ?? [];
}
