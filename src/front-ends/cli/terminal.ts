// The CLI's terminal output. Results go to stdout, and progress, warnings and prompts go to stderr.

import { fstatSync } from 'node:fs';
import { styleText } from 'node:util';
import { createLogUpdate } from 'log-update';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { formatDuration } from '../../base/util/format.ts';
import { createSecretFragmentRedactor } from '../../base/util/redact.ts';
import { escapeWorkflowCommands } from '../../base/util/workflow-commands.ts';
import { isOrdinaryWord } from '../../config/secrets/known-values.ts';
import { selectSecretsForSubstringMasking } from '../../config/secrets/secrets.ts';
import { revealInvisibleCharacters } from '../../report/escape.ts';
import { wrapText } from '../../report/text-layout.ts';

/** The progress line first appears after one interval, so a fast command never shows it. */
const PROGRESS_INTERVAL_MS = 1_000;

export type TerminalStyle = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';
export type Colorize = (style: TerminalStyle, text: string) => string;

export interface Terminal {
  /** True if stdin and stderr are terminals, so that the user can be prompted. */
  readonly isInteractive: boolean;
  /** True if stdout and stderr are terminals that can redraw the live view, and the `CI` variable is not set. */
  readonly isLive: boolean;
  /** Writes a line to stdout, without secrets, control characters or workflow commands. */
  readonly writeStdout: (text: string, style?: TerminalStyle) => void;
  /** Writes a sanitised line to stderr, above the live view. */
  readonly writeStderr: (text: string, style?: TerminalStyle) => void;
  /** Writes prose to stderr. In a terminal, it is wrapped at words. */
  readonly writeMessage: (text: string, style?: TerminalStyle) => void;
  /** Returns the stream's number of columns, which is infinite for a file or a pipe. */
  readonly getWidth: (stream: 'stdout' | 'stderr') => number;
  /**
   * Draws the live view on stderr, or removes it if `frame` is null. Secrets are masked, but control characters are not
   * escaped.
   */
  readonly drawLiveView: (frame: string | null) => void;
  /**
   * Shows the activity and its elapsed time on stderr while there is no live view, or stops if `activity` is null.
   */
  readonly showProgress: (activity: string | null) => void;
  /** Hides the progress line until the returned function is called, so that a prompt can use the terminal. */
  readonly pauseProgress: () => () => void;
  readonly colorize: Colorize;
  readonly maskSecrets: (secrets: readonly string[]) => void;
}

/** Any non-empty value of NO_COLOR disables colour: https://no-color.org */
const createColorizer = (stream: NodeJS.WriteStream, environment: EnvironmentVariables): Colorize =>
  stream.isTTY && !environment['NO_COLOR'] && environment['TERM'] !== 'dumb'
    ? (style, text) => styleText(style, text, { validateStream: false })
    : (_, text) => text;

/**
 * No GitHub runner masks the CLI's output, so the secrets in its inputs are redacted here. A word such as `true` is
 * left to `front-ends/bootstrap/exits.ts`, because replacing it here would break JSON output.
 */
const createSecretRedactor = (secrets: readonly string[]): ((text: string) => string) => {
  const longestFirst = secrets.filter((secret) => !isOrdinaryWord(secret)).sort((a, b) => b.length - a.length);
  const redactFragments = createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets));
  return (text) => redactFragments(longestFirst.reduce((rest, secret) => rest.replaceAll(secret, '***'), text));
};

const getWidth: Terminal['getWidth'] = (stream) => process[stream].columns || Number.POSITIVE_INFINITY;

export const createTerminal = (environment: EnvironmentVariables): Terminal => {
  const { stdin, stdout, stderr } = process;
  // The live view is created with its first frame, because its library is slow to load.
  let view: ReturnType<typeof createLogUpdate> | undefined;
  const secrets = new Set<string>();
  let redact = createSecretRedactor([]);
  let currentFrame: string | null = null;
  const createLineWriter = (stream: NodeJS.WriteStream): Terminal['writeStdout'] => {
    const paint = createColorizer(stream, environment);
    return (text, style) => {
      const safeText = escapeWorkflowCommands(revealInvisibleCharacters(redact(text)));
      if (currentFrame !== null) view?.clear();
      stream.write(`${style === undefined ? safeText : paint(style, safeText)}\n`);
      if (currentFrame !== null) view?.(currentFrame);
    };
  };
  const writeStderr = createLineWriter(stderr);
  const colorize = createColorizer(stderr, environment);
  const canRedraw = stderr.isTTY === true && environment['TERM'] !== 'dumb' && !environment['CI'];
  // The reader of a pipe, such as less or kubectl, may write to the same terminal.
  const canShowProgress = canRedraw && !fstatSync(stdout.fd).isFIFO() && !fstatSync(stdout.fd).isSocket();

  const drawFrame = (frame: string | null): void => {
    if (frame === null && currentFrame !== null) view?.clear();
    currentFrame = frame === null ? null : wrapText(redact(frame), getWidth('stderr'));
    if (currentFrame === null) return;
    view ??= createLogUpdate(stderr, { showCursor: true });
    view(currentFrame);
  };

  let hasLiveView = false;
  let progress: { readonly activity: string; readonly timer: NodeJS.Timeout } | null = null;
  const showProgress: Terminal['showProgress'] = (activity) => {
    clearInterval(progress?.timer);
    progress = null;
    if (!hasLiveView) drawFrame(null);
    if (activity === null || !canShowProgress) return;
    const startedAt = Date.now();
    const redraw = (): void => {
      if (!hasLiveView) drawFrame(colorize('dim', `${activity}… ${formatDuration(Date.now() - startedAt)}`));
    };
    progress = { activity, timer: setInterval(redraw, PROGRESS_INTERVAL_MS).unref() };
  };

  return {
    isInteractive: stdin.isTTY === true && stderr.isTTY === true,
    isLive: stdout.isTTY === true && canRedraw,
    writeStdout: createLineWriter(stdout),
    writeStderr,
    // Secrets are redacted first, because a line break inside one would hide it from the redactor.
    writeMessage: (text, style) => writeStderr(wrapText(redact(text), getWidth('stderr')), style),
    getWidth,
    drawLiveView: (frame) => {
      hasLiveView = frame !== null;
      drawFrame(frame);
    },
    showProgress,
    pauseProgress: () => {
      const activity = progress?.activity ?? null;
      showProgress(null);
      return () => showProgress(activity);
    },
    colorize,
    maskSecrets: (newSecrets) => {
      const previousCount = secrets.size;
      for (const secret of newSecrets) if (secret.trim() !== '') secrets.add(secret.trim());
      if (secrets.size > previousCount) redact = createSecretRedactor([...secrets]);
    },
  };
};
