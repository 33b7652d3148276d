// The `status` subcommand shows the open rollouts, either once or continuously with `--watch`.

import { systemClock } from '../adapters/clock.ts';
import { type Executed, execute, newIds } from '../frontend/execute.ts';
import { clockTime } from '../report/numbers.ts';
import { reasonOf } from '../report/result.ts';
import { metricsText } from '../rollout/machine/describe-metrics.ts';
import type { RolloutEntry } from '../rollout/model/outcome.ts';
import { toDefusedJson } from '../util/defuse.ts';
import type { Ms } from '../util/units.ts';
import { EXIT, exitCodeOf } from './exit-codes.ts';
import { captureKeys } from './live.ts';
import { isJson, printOutcome, resultIn } from './print.ts';
import type { Cli } from './subcommand.ts';
import { entryTitle, entryView } from './view.ts';
import { forTerminal } from './wording.ts';

const POLL_INTERVAL_MS: Ms = 2_000;

const getListedRollouts = ({ ended: { outcome } }: Executed): readonly RolloutEntry[] | null =>
  outcome.kind === 'accepted' ? outcome.rollouts : null;

const formatRolloutName = ({ namespace, deployment }: RolloutEntry): string => `${namespace}/${deployment}`;

const NO_ROLLOUT_TEXT = 'No rollout is open';

/** Formats one status line for each rollout, with its metrics. */
const formatStatusLines = (entries: readonly RolloutEntry[], now: Ms): readonly string[] =>
  entries.length === 0
    ? [NO_ROLLOUT_TEXT]
    : entries.map((entry) => {
        const metrics = entry.rollout?.phase === 'progressing' ? metricsText(entry.rollout, now) : '';
        return `${entryTitle(entry, now)}${metrics === '' ? '' : `. ${metrics}`}`;
      });

/**
 * On a terminal, the status view is redrawn. Otherwise each change is printed as a line of text or a single-line JSON
 * document.
 */
const createStatusPrinter = (cli: Cli): ((pollResult: Executed, entries: readonly RolloutEntry[]) => void) => {
  const { out, draw, paint, isLive } = cli.terminal;
  let printedLines: readonly string[] = [];
  let previousEntries: readonly RolloutEntry[] = [];
  return ({ ended, reporting }, entries) => {
    const now = systemClock.now();
    // A rollout's state is deleted when it ends, so only its last polled phase can be shown.
    for (const endedEntry of previousEntries.filter(
      (entry) => !entries.map(formatRolloutName).includes(formatRolloutName(entry)),
    ))
      if (!isJson(cli))
        out(
          `${clockTime(now)}  ${formatRolloutName(endedEntry)} has ended. Last seen: ${forTerminal(entryTitle(endedEntry, now), cli.name)}`,
        );
    previousEntries = entries;
    if (isLive && !isJson(cli)) {
      const views = entries.length === 0 ? [NO_ROLLOUT_TEXT] : entries.map((entry) => entryView(entry, now, paint));
      return draw(`\n${[...views, paint('dim', 'Ctrl-C stops watching, and changes nothing')].join('\n\n')}`);
    }
    const lines = isJson(cli) ? [toDefusedJson(resultIn(ended, reporting))] : formatStatusLines(entries, now);
    for (const line of lines) if (!printedLines.includes(line)) out(isJson(cli) ? line : `${clockTime(now)}  ${line}`);
    printedLines = lines;
  };
};

/**
 * Polls the rollouts until Ctrl-C. A failed poll is only a warning, because the API server responded to the first poll.
 */
const watchRollouts = async (cli: Cli, firstResult: Executed, poll: () => Promise<Executed>): Promise<number> => {
  const { cancelled } = cli.run;
  const printStatus = createStatusPrinter(cli);
  const releaseKeyboard = cli.terminal.isLive ? captureKeys(cli) : () => undefined;
  const cancellation = new Promise<null>((resolve) => cancelled.addEventListener('abort', () => resolve(null)));
  let wasClusterReachable = true;
  for (let pollResult: Executed | null = firstResult; pollResult !== null && !cancelled.aborted; ) {
    const entries = getListedRollouts(pollResult);
    if (entries !== null) printStatus(pollResult, entries);
    else if (wasClusterReachable) {
      cli.terminal.draw(null);
      cli.terminal.err(`Warning: ${reasonOf(pollResult.ended.outcome).text}. Retrying`, 'yellow');
    }
    wasClusterReachable = entries !== null;
    await systemClock.sleepUntil(systemClock.now() + POLL_INTERVAL_MS, cancelled).catch(() => undefined);
    pollResult = cancelled.aborted ? null : await Promise.race([poll(), cancellation]);
  }
  releaseKeyboard();
  return EXIT.ok;
};

export const status = async (cli: Cli): Promise<number> => {
  const ids = newIds();
  const firstResult = await execute(cli.run, ids);
  const entries = getListedRollouts(firstResult);
  if (entries !== null && cli.options['watch'] === true)
    return watchRollouts(cli, firstResult, () => execute(cli.run, ids));
  const [firstEntry, ...others] = entries ?? [];
  // Several rollouts are printed as the report's table, in which they are easier to compare.
  if (firstEntry === undefined || others.length > 0 || isJson(cli))
    printOutcome(cli, firstResult.ended, firstResult.reporting);
  else cli.terminal.out(entryView(firstEntry, systemClock.now(), (_, text) => text));
  return exitCodeOf(firstResult.ended.outcome, true);
};
