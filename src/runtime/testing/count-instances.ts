import { Session } from 'node:inspector/promises';

/** The inspector reaches an object only through an expression, so the prototype gets this global name for a moment. */
const GLOBAL_NAME = 'countedPrototype';

/** Collects the garbage, and counts the instances of a class that remain. `v8.queryObjects` does the same, but is experimental. */
export async function countInstances({ prototype }: { readonly prototype: object }): Promise<number> {
  const session = new Session();
  session.connect();
  Reflect.set(globalThis, GLOBAL_NAME, prototype);
  try {
    const found = await session.post('Runtime.evaluate', { expression: GLOBAL_NAME });
    const { objects } = await session.post('Runtime.queryObjects', { prototypeObjectId: found.result.objectId! });
    const { result } = await session.post('Runtime.callFunctionOn', {
      objectId: objects.objectId,
      functionDeclaration: 'function () { return this.length; }',
    });
    return result.value;
  } finally {
    Reflect.deleteProperty(globalThis, GLOBAL_NAME);
    session.disconnect();
  }
}
