import type { Log } from '../../ports/host.ts';
import { consoleLines } from '../../report/console.ts';
import { cut, plain, visible } from '../../report/escape.ts';
import type { Entry } from '../../rollout/model/journal.ts';
import { errorText } from '../../util/format.ts';
import { command, neutralised, type Sink } from './workflow-commands.ts';

export interface ActionLog extends Log {
  /** Seen as an annotation of the run too. GitHub shows ten warnings and ten errors of a step; further ones are plain lines. */
  warning(text: string): void;
  error(text: string): void;
  debug(text: string): void;
  /** Text of several lines, folded under a title. Their indentation stays: they may be there to be pasted. */
  block(title: string, text: string): void;
  /** Outside of every group: how it ended. */
  headline(text: string): void;
  endGroup(): void;
}

const ANNOTATIONS = 10;

/**
 * Entries as lines, folded by group. Everything is made harmless to the runner first. `hide` takes secrets out: the runner
 * masks a whole secret, but no piece of one, and nothing in what others read from its raw output.
 */
export const createLog = (print: Sink, hide: (text: string) => string = (text) => text): ActionLog => {
  const clean = (text: string, most?: number): string => plain(hide(text), most);
  let open: string | null = null;
  const annotations = { warning: 0, error: 0 };
  const endGroup = (): void => {
    if (open !== null) print(command('endgroup', ''));
    open = null;
  };
  const annotate = (level: 'warning' | 'error', text: string): void => {
    annotations[level] += 1;
    print(
      annotations[level] > ANNOTATIONS
        ? neutralised(`${level}: ${clean(text, 2_000)}`)
        : command(level, clean(text, 2_000)),
    );
  };
  const debug = (text: string): void => print(command('debug', clean(text, 4_000)));
  return {
    entry: (entry: Entry) => {
      if (entry.level === 'debug') return debug(consoleLines(entry).join(' '));
      if (entry.group !== open) {
        endGroup();
        print(command('group', clean(entry.group)));
        open = entry.group;
      }
      for (const line of consoleLines(entry)) print(neutralised(hide(line)));
    },
    debug,
    warning: (text) => annotate('warning', text),
    error: (text) => annotate('error', text),
    block: (title, text) => {
      endGroup();
      print(command('group', clean(title)));
      for (const line of visible(hide(text)).split('\n')) print(neutralised(cut(line, 2_000)));
      print(command('endgroup', ''));
    },
    headline: (text) => {
      endGroup();
      print(neutralised(clean(text, 2_000)));
    },
    endGroup,
  };
};

/** The runner reads standard output. */
export const printLine: Sink = (line) => {
  process.stdout.write(`${line}\n`);
};

/** A reader of the output that went away (the runner died) must not end a rollout that is half way: EPIPE is ignored. */
export const outliveReaders = (streams: readonly NodeJS.EventEmitter[]): void => {
  for (const stream of streams) stream.on('error', () => undefined);
};

/** The runner's files may be gone or its disk full, and what happened in the cluster has happened all the same. */
export const attempt = (log: Pick<ActionLog, 'warning'>, what: string, write: () => void): void => {
  try {
    write();
  } catch (error) {
    log.warning(`Could not write the ${what}: ${errorText(error)}`);
  }
};
