/** Maximum number of requests in flight. */
const openMax = 256;

/** Runs `work` for each item, a bounded number at a time. Rejects with the first failure. */
export async function forEachInFlight<Item>(
  items: Iterable<Item>,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const waiting = [...items].values();
  const worker = async (): Promise<void> => {
    for (const item of waiting) await work(item);
  };
  await Promise.all(Array.from({ length: openMax }, worker));
}
