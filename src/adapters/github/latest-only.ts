/**
 * Runs one write at a time. If several values arrive during a write, only the latest is written next. The promise
 * resolves when nothing is left to write. `write` must not throw.
 */
export const createCoalescingWriter = <Value>(
  write: (value: Value) => Promise<void>,
): ((value: Value) => Promise<void>) => {
  let pending: { readonly value: Value } | null = null;
  let activeWrite: Promise<void> | null = null;
  const writePendingValues = async (): Promise<void> => {
    try {
      while (pending !== null) {
        const { value } = pending;
        pending = null;
        await write(value);
      }
    } finally {
      activeWrite = null;
    }
  };
  return (value) => {
    pending = { value };
    activeWrite ??= writePendingValues();
    return activeWrite;
  };
};
