// Describes the generated requests of `load` in the plan, the report and the `result` output.
import { loadTotals } from '../analysis/load.ts';
import { rates } from '../analysis/verdict-text.ts';
import { hasLoadStage, loadEndsEarly, loadStageMs } from '../rollout/machine/phases/load.ts';
import { LOAD_SIGNALS, type LoadSignal, loadMetric, requestText } from '../rollout/model/load.ts';
import type { Tally } from '../rollout/model/metric.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatDuration } from '../util/format.ts';
import type { Arm } from '../util/units.ts';
import { code, type Inline, joined, say, strong } from './inline.ts';

export const loadPlanLine = (plan: Plan): Inline | null => {
  if (plan.load === undefined) return null;
  const requests = plan.load.requests.map((request) => say`${code(requestText(request))} (${request.rate}/s)`);
  const destination = plan.load.hasUrl ? say`at ${code('load-url')}` : say`through the API server`;
  const start = hasLoadStage(plan)
    ? `from ${formatDuration(loadStageMs(plan))} before the canary gets traffic`
    : 'from the first step';
  const end = loadEndsEarly(plan) ? 'until the first weight' : 'until the last step';
  const split =
    plan.metrics.length > 0 && !loadEndsEarly(plan) ? ' During the steps they are split by the weight.' : '';
  return say`Both versions get ${joined(requests, ', ')} ${destination}, ${start} ${end} (${code('load')}). Errors, latency and body size are compared.${split}`;
};

const LOAD_FAILURE_TEXTS: Readonly<Record<LoadSignal, string>> = {
  errors: 'generated requests fail',
  latency: 'generated requests are too slow',
  size: 'response bodies are empty or much smaller',
};

/** Describes a failed `load` signal for the headline. Returns null if the metric does not belong to `load`. */
export const loadFailureText = (metric: string): Inline | null => {
  const signal = LOAD_SIGNALS.find((candidate) => loadMetric(candidate) === metric);
  return signal === undefined ? null : say`${LOAD_FAILURE_TEXTS[signal]} (${code(metric)})`;
};

/** Describes the responses to generated requests over the whole rollout, with one line for each signal. */
export const loadLines = ({ load }: Rollout): readonly Inline[] =>
  LOAD_SIGNALS.flatMap((signal) => {
    const totals = load === undefined ? null : loadTotals(load, signal);
    if (totals === null || totals.canary.requests === 0) return [];
    const failureWord = { errors: 'failed', latency: 'slow', size: 'too small' }[signal];
    return [say`${strong(say`${loadMetric(signal)}`)}: ${rates(totals)} ${failureWord}.`];
  });

/** The counts of one `load` request over the whole rollout, as shown in the `result` output. */
export type ResultLoad = { readonly request: string } & Readonly<Record<LoadSignal, Readonly<Record<Arm, Tally>>>>;

export const resultLoad = ({ plan, load }: Rollout): readonly ResultLoad[] =>
  (plan.load?.requests ?? []).flatMap((request, index) => {
    const state = load?.requests[index];
    if (state === undefined) return [];
    const getSignalCounts = (signal: LoadSignal) => ({
      canary: state[signal].subject,
      stable: state[signal].reference,
    });
    return [
      {
        request: requestText(request),
        errors: getSignalCounts('errors'),
        latency: getSignalCounts('latency'),
        size: getSignalCounts('size'),
      },
    ];
  });
