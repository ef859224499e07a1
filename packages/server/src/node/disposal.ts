/** Runs all disposers, even if some fail, and then rejects with the first failure. */
export async function release(disposers: AsyncDisposableStack): Promise<void> {
  try {
    await disposers.disposeAsync();
  } catch (error) {
    // The error that stands for several failures names none of them in its message.
    let first = error;
    while (first instanceof SuppressedError) first = first.suppressed;
    throw first;
  }
}

/** Adds a disposer. Calling the returned function runs it early; it never runs twice. */
export function deferOnce(
  disposers: AsyncDisposableStack,
  dispose: () => void | Promise<void>,
): () => Promise<void> {
  const own = disposers.use(new AsyncDisposableStack());
  own.defer(dispose);
  return () => own.disposeAsync();
}
