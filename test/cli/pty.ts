// Runs a program in a real pseudo-terminal, and reads its screen with the terminal emulator of VS Code.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import xterm, { type Terminal } from '@xterm/headless';

/** Node cannot open a pseudo-terminal without a native module. Python's standard library can, on Linux and macOS. */
const PTY_RELAY_SCRIPT = `
import fcntl, os, pty, select, struct, sys, termios
pid, fd = pty.fork()
if pid == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack('HHHH', int(sys.argv[1]), int(sys.argv[2]), 0, 0))
    os.execvp(sys.argv[3], sys.argv[3:])
while True:
    source = select.select([fd, 0], [], [])[0][0]
    try:
        data = os.read(source, 65536)
    except OSError:
        data = b''
    if not data:
        break
    while data:
        data = data[os.write(1 if source == fd else fd, data):]
if source == 0:
    os.close(fd)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`;

export const CTRL_C = '\x03';

export interface PtyOptions {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly columns?: number;
  readonly rows?: number;
}

export interface Pty {
  readonly terminal: Terminal;
  /** Returns the screen and its scrollback, with wrapped lines joined. */
  text(): string;
  /** Returns the program's whole output, including escape sequences. */
  raw(): string;
  type(keys: string): void;
  /** Resolves to the screen's text once it matches the pattern. Rejects if the program ends first. */
  shows(pattern: Pick<RegExp, 'test'>): Promise<string>;
  /** Closes the terminal window, which sends SIGHUP. */
  hangUp(): void;
  /** Resolves to the exit code, after all output is on the screen. */
  readonly exited: Promise<number | null>;
}

const readScreenText = ({ buffer: { active } }: Terminal): string =>
  Array.from({ length: active.length }, (_, row) => {
    const isContinued = active.getLine(row + 1)?.isWrapped === true;
    return `${active.getLine(row)?.translateToString(true)}${isContinued ? '' : '\n'}`;
  })
    .join('')
    .trimEnd();

export const startInPty = (command: readonly string[], { cwd, env, columns = 100, rows = 40 }: PtyOptions): Pty => {
  const terminal = new xterm.Terminal({ cols: columns, rows, scrollback: 5_000, allowProposedApi: true });
  const relay = spawn('python3', ['-c', PTY_RELAY_SCRIPT, `${rows}`, `${columns}`, ...command], {
    cwd,
    env: { TERM: 'xterm-256color', ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const chunks: Buffer[] = [];
  relay.stdin.on('error', () => undefined);
  relay.stdout.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    terminal.write(chunk);
  });
  const exited = once(relay, 'close').then(
    ([code]) => new Promise<number | null>((resolve) => terminal.write('', () => resolve(code))),
  );
  const text = (): string => readScreenText(terminal);
  const shows: Pty['shows'] = (pattern) =>
    new Promise((resolve, reject) => {
      const resolveIfMatched = (): void => {
        if (!pattern.test(text())) return;
        listener.dispose();
        resolve(text());
      };
      const listener = terminal.onWriteParsed(resolveIfMatched);
      resolveIfMatched();
      exited
        .then(resolveIfMatched)
        .then(() => reject(new Error(`The screen never matched ${pattern}:\n${text()}`)), reject);
    });
  return {
    ...{ terminal, text, shows, exited },
    raw: () => Buffer.concat(chunks).toString('utf8'),
    type: (keys) => void relay.stdin.write(keys),
    hangUp: () => void relay.stdin.end(),
  };
};
