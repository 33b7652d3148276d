export const runAfterDelay = (ms: number, action: () => void): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(() => {
      action();
      resolve();
    }, ms);
  });
