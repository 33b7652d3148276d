import { EXIT_CODES } from './exit-codes.ts';
import type { Terminal } from './terminal.ts';

/**
 * A second SIGINT within this time counts as the same Ctrl-C, because both the terminal and a wrapper such as npm may
 * deliver it.
 */
const DUPLICATE_SIGINT_WINDOW_MS = 1_000;

export interface Interrupts {
  readonly cancelSignal: AbortSignal;
  readonly interrupt: () => void;
}

/**
 * SIGINT, SIGTERM and SIGHUP cancel the command, which then cleans up. Only a second Ctrl-C in an interactive terminal
 * exits immediately.
 */
export const listenForInterrupts = (terminal: Terminal, name: string): Interrupts => {
  const cancelController = new AbortController();
  cancelController.signal.addEventListener('abort', () => terminal.showProgress('Stopping safely'));
  let firstInterruptAt: number | null = null;
  const interrupt = (): void => {
    firstInterruptAt ??= Date.now();
    cancelController.abort();
    if (!terminal.isInteractive || Date.now() - firstInterruptAt < DUPLICATE_SIGINT_WINDOW_MS) return;
    terminal.drawLiveView(null);
    terminal.writeMessage(
      `Exited without cleaning up. To finish the cleanup, run \`${name} sweep\` with the same target`,
      'red',
    );
    process.exit(EXIT_CODES.interrupted);
  };
  process.on('SIGINT', interrupt);
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => cancelController.abort());
  return { cancelSignal: cancelController.signal, interrupt };
};
