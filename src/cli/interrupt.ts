import { EXIT } from './exit-codes.ts';
import type { Terminal } from './terminal.ts';

/** A terminal and a wrapper such as npm can both deliver the same Ctrl-C. */
const SAME_KEY_MS = 1_000;

export interface Interrupts {
  readonly cancelled: AbortSignal;
  readonly interrupt: () => void;
}

/** Every signal cancels the command, which then cleans up. Only a second Ctrl-C at a terminal exits at once. */
export const listenForInterrupts = (terminal: Terminal, name: string): Interrupts => {
  const cancel = new AbortController();
  let firstAt: number | null = null;
  const interrupt = (): void => {
    firstAt ??= Date.now();
    cancel.abort();
    if (!terminal.isInteractive || Date.now() - firstAt < SAME_KEY_MS) return;
    terminal.draw(null);
    terminal.err(
      `Exited without cleaning up. To finish the cleanup, run \`${name} sweep\` with the same target`,
      'red',
    );
    process.exit(EXIT.interrupted);
  };
  process.on('SIGINT', interrupt);
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => cancel.abort());
  return { cancelled: cancel.signal, interrupt };
};
