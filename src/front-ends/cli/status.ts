// The `status` subcommand shows the open rollouts, either once or continuously with `--watch`.

import { systemClock } from '../../adapters/system/clock.ts';
import type { RolloutEntry, RunOutcome } from '../../base/model/outcome.ts';
import type { Ms } from '../../base/util/units.ts';
import { toLogSafeJson } from '../../base/util/workflow-commands.ts';
import { describeAllMetrics } from '../../core/rollout/status.ts';
import { toPlainText } from '../../report/inline.ts';
import { formatClockTime } from '../../report/numbers.ts';
import { getOutcomeReason } from '../../report/result.ts';
import { describeSearchScope } from '../../report/searched.ts';
import { wrapText } from '../../report/text-layout.ts';
import { type ExecutionResult, generateRunIds } from '../bootstrap/execute.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { captureKeyboardInput } from './live.ts';
import { readStatusOfAllApps } from './other-apps.ts';
import { getCliExitCode } from './outcome-exit-code.ts';
import { buildResultJson, isJsonOutput, printOutcome } from './print.ts';
import type { CliContext } from './subcommand.ts';
import { formatStatusEntryTitle, renderStatusEntry } from './view.ts';

const POLL_INTERVAL_MS: Ms = 2_000;

const getListedRollouts = ({ result: { outcome } }: ExecutionResult): readonly RolloutEntry[] | null =>
  outcome.kind === 'accepted' ? outcome.rollouts : null;

const formatRolloutName = ({ namespace, deployment }: RolloutEntry): string => `${namespace}/${deployment}`;

const describeNoRollout = (outcome: RunOutcome): string =>
  'searchScope' in outcome
    ? `No rollout is open. ${toPlainText(describeSearchScope(outcome.searchScope))}`
    : 'No rollout is open';

const printStatusText = ({ terminal }: CliContext, text: string): void =>
  terminal.writeStdout(wrapText(text, terminal.getWidth('stdout')));

/** Formats one status line for each rollout, with its metrics. */
const formatStatusLines = (entries: readonly RolloutEntry[], now: Ms): readonly string[] =>
  entries.map((entry) => {
    const title = formatStatusEntryTitle(entry, now);
    const metrics = entry.rollout?.phase === 'progressing' ? describeAllMetrics(entry.rollout, now) : '';
    return metrics === '' ? title : `${title}. ${metrics}`;
  });

/**
 * On a terminal, the status view is redrawn. Otherwise each change is printed as a line of text or a single-line JSON
 * document.
 */
const createStatusPrinter = (
  cli: CliContext,
): ((pollResult: ExecutionResult, entries: readonly RolloutEntry[]) => void) => {
  const { writeStdout, drawLiveView, colorize, isLive } = cli.terminal;
  let printedLines: readonly string[] = [];
  let previousEntries: readonly RolloutEntry[] = [];
  return ({ result, reporting }, entries) => {
    const now = systemClock.now();
    if (isJsonOutput(cli)) {
      const json = toLogSafeJson(buildResultJson(result, reporting));
      if (!printedLines.includes(json)) writeStdout(json);
      printedLines = [json];
      return;
    }

    // A rollout's state is deleted when it ends, so only its last polled phase can be shown.
    const openNames = entries.map(formatRolloutName);
    for (const entry of previousEntries) {
      if (openNames.includes(formatRolloutName(entry))) continue;
      const lastTitle = formatStatusEntryTitle(entry, now);
      printStatusText(
        cli,
        `${formatClockTime(now)}  ${formatRolloutName(entry)} has ended. Last seen: ${lastTitle}. \`${cli.programName} history\` shows the outcome`,
      );
    }
    previousEntries = entries;

    if (isLive) {
      const views =
        entries.length === 0
          ? [describeNoRollout(result.outcome)]
          : entries.map((entry) => renderStatusEntry(entry, now, colorize));
      drawLiveView(`\n${[...views, colorize('dim', 'Ctrl-C stops watching, and changes nothing')].join('\n\n')}`);
      return;
    }
    const lines = entries.length === 0 ? [describeNoRollout(result.outcome)] : formatStatusLines(entries, now);
    for (const line of lines)
      if (!printedLines.includes(line)) printStatusText(cli, `${formatClockTime(now)}  ${line}`);
    printedLines = lines;
  };
};

/**
 * Polls the rollouts until Ctrl-C. A failed poll is only a warning: the first poll succeeded, so the failure is
 * probably temporary.
 */
const watchRollouts = async (
  cli: CliContext,
  firstResult: ExecutionResult,
  poll: () => Promise<ExecutionResult>,
): Promise<number> => {
  const { cancelSignal } = cli.run;
  const printStatus = createStatusPrinter(cli);
  const releaseKeyboard = cli.terminal.isLive ? captureKeyboardInput(cli) : () => undefined;
  const cancellation = new Promise<null>((resolve) => cancelSignal.addEventListener('abort', () => resolve(null)));
  let wasClusterReachable = true;
  let pollResult: ExecutionResult | null = firstResult;
  while (pollResult !== null && !cancelSignal.aborted) {
    const entries = getListedRollouts(pollResult);
    if (entries !== null) printStatus(pollResult, entries);
    else if (wasClusterReachable) {
      cli.terminal.drawLiveView(null);
      cli.terminal.writeMessage(`Warning: ${getOutcomeReason(pollResult.result.outcome).text}. Retrying`, 'yellow');
    }
    wasClusterReachable = entries !== null;
    await systemClock.sleepUntil(systemClock.now() + POLL_INTERVAL_MS, cancelSignal).catch(() => undefined);
    pollResult = cancelSignal.aborted ? null : await Promise.race([poll(), cancellation]);
  }
  releaseKeyboard();
  return EXIT_CODES.ok;
};

export const runStatusSubcommand = async (cli: CliContext): Promise<number> => {
  const ids = generateRunIds();
  const otherApps = await cli.listOtherApps();
  const poll = () => readStatusOfAllApps(cli.run, otherApps, ids);
  const firstResult = await poll();
  cli.terminal.showProgress(null);
  const entries = getListedRollouts(firstResult);
  if (entries !== null && cli.options['watch'] === true) return watchRollouts(cli, firstResult, poll);
  const [firstEntry, ...others] = entries ?? [];
  // Several rollouts are printed as the report's table, in which they are easier to compare.
  if (firstEntry === undefined || others.length > 0 || isJsonOutput(cli))
    printOutcome(cli, firstResult.result, firstResult.reporting);
  else
    printStatusText(
      cli,
      renderStatusEntry(firstEntry, systemClock.now(), (_, text) => text),
    );
  const coversSeveralApps = otherApps.length > 0 || cli.run.inputs.values['namespace'] === '*';
  if (firstEntry !== undefined && !isJsonOutput(cli) && coversSeveralApps) {
    const target = others.length === 0 ? `${firstEntry.deployment} -n ${firstEntry.namespace}` : 'NAME -n NAMESPACE';
    cli.terminal.writeMessage(`\nTo stop a rollout: ${cli.programName} abort ${target}`, 'dim');
  }
  return getCliExitCode(firstResult.result.outcome, true);
};
