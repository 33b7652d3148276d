// `status`, once or with `--watch`.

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

const POLL_MS: Ms = 2_000;

const entriesOf = ({ ended: { outcome } }: Executed): readonly RolloutEntry[] | null =>
  outcome.kind === 'accepted' ? outcome.rollouts : null;

const nameOf = ({ namespace, deployment }: RolloutEntry): string => `${namespace}/${deployment}`;

const NONE = 'No rollout is open';

/** One line for each rollout, with its metrics. */
const linesOf = (entries: readonly RolloutEntry[], now: Ms): readonly string[] =>
  entries.length === 0
    ? [NONE]
    : entries.map((entry) => {
        const metrics = entry.rollout?.phase === 'progressing' ? metricsText(entry.rollout, now) : '';
        return `${entryTitle(entry, now)}${metrics === '' ? '' : `. ${metrics}`}`;
      });

/** Redraws the view on a terminal. Elsewhere it prints a line, or a JSON document on one line, for each change. */
const presenter = (cli: Cli): ((polled: Executed, entries: readonly RolloutEntry[]) => void) => {
  const { out, draw, paint, isLive } = cli.terminal;
  let printed: readonly string[] = [];
  let before: readonly RolloutEntry[] = [];
  return ({ ended, reporting }, entries) => {
    const now = systemClock.now();
    // The state is deleted when a rollout ends, so only its last saved phase is known.
    for (const gone of before.filter((one) => !entries.map(nameOf).includes(nameOf(one))))
      if (!isJson(cli))
        out(`${clockTime(now)}  ${nameOf(gone)} has ended. Last seen: ${forTerminal(entryTitle(gone, now), cli.name)}`);
    before = entries;
    if (isLive && !isJson(cli)) {
      const views = entries.length === 0 ? [NONE] : entries.map((entry) => entryView(entry, now, paint));
      return draw(`\n${[...views, paint('dim', 'Ctrl-C stops watching, and changes nothing')].join('\n\n')}`);
    }
    const lines = isJson(cli) ? [toDefusedJson(resultIn(ended, reporting))] : linesOf(entries, now);
    for (const line of lines) if (!printed.includes(line)) out(isJson(cli) ? line : `${clockTime(now)}  ${line}`);
    printed = lines;
  };
};

/** An outage is a warning, because the API server has answered once. */
const watch = async (cli: Cli, first: Executed, poll: () => Promise<Executed>): Promise<number> => {
  const { cancelled } = cli.run;
  const show = presenter(cli);
  const release = cli.terminal.isLive ? captureKeys(cli) : () => undefined;
  const stopped = new Promise<null>((resolve) => cancelled.addEventListener('abort', () => resolve(null)));
  let wasReached = true;
  for (let polled: Executed | null = first; polled !== null && !cancelled.aborted; ) {
    const entries = entriesOf(polled);
    if (entries !== null) show(polled, entries);
    else if (wasReached) {
      cli.terminal.draw(null);
      cli.terminal.err(`Warning: ${reasonOf(polled.ended.outcome).text}. Retrying`, 'yellow');
    }
    wasReached = entries !== null;
    await systemClock.sleepUntil(systemClock.now() + POLL_MS, cancelled).catch(() => undefined);
    polled = cancelled.aborted ? null : await Promise.race([poll(), stopped]);
  }
  release();
  return EXIT.ok;
};

export const status = async (cli: Cli): Promise<number> => {
  const ids = newIds();
  const first = await execute(cli.run, ids);
  const entries = entriesOf(first);
  if (entries !== null && cli.options['watch'] === true) return watch(cli, first, () => execute(cli.run, ids));
  const [only, ...others] = entries ?? [];
  // Several rollouts are easier to compare in the report's table.
  if (only === undefined || others.length > 0 || isJson(cli)) printOutcome(cli, first.ended, first.reporting);
  else cli.terminal.out(entryView(only, systemClock.now(), (_, text) => text));
  return exitCodeOf(first.ended.outcome, true);
};
