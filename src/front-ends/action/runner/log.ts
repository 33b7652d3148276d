import type { JournalEntry } from '../../../base/model/journal.ts';
import type { Log } from '../../../base/ports/host.ts';
import { getErrorMessage } from '../../../base/util/format.ts';
import { formatJournalEntryLines } from '../../../report/console.ts';
import { revealInvisibleCharacters, toSafeSingleLine, truncateWithEllipsis } from '../../../report/escape.ts';
import { formatWorkflowCommand, type LinePrinter, toSafeLogLine } from './workflow-commands.ts';

export interface ActionLog extends Log {
  /**
   * Logs a warning, which also becomes a GitHub annotation of the run. GitHub shows only ten warnings and ten errors
   * for each step, so any further ones are printed as plain log lines.
   */
  warning(text: string): void;
  error(text: string): void;
  debug(text: string): void;
  /** Prints several lines in a collapsed log group. Indentation is kept, because users may paste the text. */
  block(title: string, text: string): void;
  /** Prints a line outside any log group, such as the outcome of the run. */
  headline(text: string): void;
  endGroup(): void;
}

const MAX_ANNOTATIONS_PER_LEVEL = 10;

/**
 * Creates the job log, with entries in collapsed groups. All text is escaped, so that the runner cannot take it for a
 * workflow command.
 *
 * `redact` removes secrets from the text. The runner's own masking is not enough: it misses parts of a secret, and does
 * not apply to the raw output that other programs read.
 */
export const createActionLog = (print: LinePrinter, redact: (text: string) => string = (text) => text): ActionLog => {
  const sanitize = (text: string, maxLength?: number): string => toSafeSingleLine(redact(text), maxLength);
  let openGroup: string | null = null;
  const annotationCounts = { warning: 0, error: 0 };
  const endGroup = (): void => {
    if (openGroup !== null) print(formatWorkflowCommand('endgroup', ''));
    openGroup = null;
  };
  const printAnnotation = (level: 'warning' | 'error', text: string): void => {
    annotationCounts[level] += 1;
    const message = sanitize(text, 2_000);
    if (annotationCounts[level] > MAX_ANNOTATIONS_PER_LEVEL) print(toSafeLogLine(`${level}: ${message}`));
    else print(formatWorkflowCommand(level, message));
  };
  const printDebug = (text: string): void => print(formatWorkflowCommand('debug', sanitize(text, 4_000)));
  return {
    entry: (entry: JournalEntry) => {
      if (entry.level === 'debug') return printDebug(formatJournalEntryLines(entry).join(' '));
      if (entry.group !== openGroup) {
        endGroup();
        print(formatWorkflowCommand('group', sanitize(entry.group)));
        openGroup = entry.group;
      }
      for (const line of formatJournalEntryLines(entry)) print(toSafeLogLine(redact(line)));
      if (entry.isUrgent) printAnnotation('warning', entry.text);
    },
    debug: printDebug,
    warning: (text) => printAnnotation('warning', text),
    error: (text) => printAnnotation('error', text),
    block: (title, text) => {
      endGroup();
      print(formatWorkflowCommand('group', sanitize(title)));
      for (const line of revealInvisibleCharacters(redact(text)).split('\n'))
        print(toSafeLogLine(truncateWithEllipsis(line, 2_000)));
      print(formatWorkflowCommand('endgroup', ''));
    },
    headline: (text) => {
      endGroup();
      print(toSafeLogLine(sanitize(text, 2_000)));
    },
    endGroup,
  };
};

/** Writes a line to standard output, which the runner reads. */
export const printLine: LinePrinter = (line) => {
  process.stdout.write(`${line}\n`);
};

/**
 * Ignores write errors such as EPIPE. If the runner dies and closes the output pipe, a rollout in progress must
 * continue.
 */
export const ignoreStreamErrors = (streams: readonly NodeJS.EventEmitter[]): void => {
  for (const stream of streams) stream.on('error', () => undefined);
};

/**
 * Writes one of the runner's files, and only logs a warning if that fails. A missing file or a full disk does not
 * change the outcome in the cluster.
 */
export const tryWriteRunnerFile = (log: Pick<ActionLog, 'warning'>, description: string, write: () => void): void => {
  try {
    write();
  } catch (error) {
    log.warning(`Could not write the ${description}: ${getErrorMessage(error)}`);
  }
};
