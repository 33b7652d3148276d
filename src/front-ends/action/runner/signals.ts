/** Some GitHub runners cancel a step with SIGHUP instead of SIGINT (https://github.com/actions/runner/issues/1309). */
const CANCEL_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Calls the handler on every termination signal, instead of exiting the process. Returns a function that removes the
 * handler.
 */
export const onCancelSignal = (handler: (signal: NodeJS.Signals) => void): (() => void) => {
  for (const signal of CANCEL_SIGNALS) process.on(signal, handler);
  return () => {
    for (const signal of CANCEL_SIGNALS) process.off(signal, handler);
  };
};
