import { systemClock } from '../adapters/clock.ts';
import type { Reporting } from '../frontend/compose.ts';
import { renderSummary } from '../report/comment.ts';
import { plainText } from '../report/plain-text.ts';
import { resultOf } from '../report/result.ts';
import type { Released } from '../rollout/reconciler/run-to-end.ts';
import type { Cli } from './subcommand.ts';

export const isJson = ({ options }: Cli): boolean => options['output'] === 'json';

export const reportText = (_cli: Cli, { outcome, pods }: Released, reporting?: Reporting): string =>
  plainText(renderSummary(outcome, { ...reporting?.named, now: systemClock.now(), journal: [], pods, podLines: true }));

/** The `result` output with `-o json`, and the report otherwise. */
export const printOutcome = (cli: Cli, ended: Released, reporting?: Reporting): void => {
  const { out, err } = cli.terminal;
  if (isJson(cli))
    out(JSON.stringify(resultOf(ended.outcome, reporting?.named.cluster, reporting?.early.logged), null, 2));
  else (ended.outcome.kind === 'rejected' ? err : out)(reportText(cli, ended, reporting));
};
