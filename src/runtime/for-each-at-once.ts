/** Calls `work` for each item, with at most `limit` calls under way. Rejects with the first error; the other calls continue then. */
export async function forEachAtOnce<Item>(
  items: Iterable<Item>,
  limit: number,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const rest = [...items];
  const next = rest.values();
  const worker = async () => {
    for (const item of next) await work(item);
  };
  await Promise.all(Array.from({ length: Math.min(limit, rest.length) }, worker));
}
