// What stable counted before the rollout, and the calibration of the analysis by it.
import { calibrate } from '../analysis/calibration.ts';
import { requestsPerMs } from '../analysis/traffic-estimate.ts';
import { ofUsers } from '../analysis/user-history.ts';
import type { EvidenceSpec } from '../analysis/verdict.ts';
import { type Finding, finding } from '../findings/finding.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Facts } from '../rollout/machine/make-plan.ts';
import type { BoundQuery, Sample } from '../rollout/model/sample.ts';
import type { Ms } from '../util/units.ts';
import { readHistory } from './history.ts';
import { whereOf } from './preset-findings.ts';
import { withBaseline } from './preset-signals.ts';

/** Of stable, before the start: long enough to know how its failures come. */
export const HISTORY_MS: Ms = 15 * 60_000;

/** What stable counted before the start. */
export interface Past {
  readonly history: readonly Sample[];
  /** What its counters show now, where that is needed too: of latencies, and where nothing is remembered. */
  readonly current: readonly Sample[];
}

export const sampleOf = (samples: readonly Sample[], { name }: EvidenceSpec): Sample | null =>
  samples.find(({ metric }) => metric === name) ?? null;

export const pastOf = (
  { history, current }: Past,
  metric: EvidenceSpec,
): Readonly<Record<keyof Past, Sample | null>> => ({
  history: sampleOf(history, metric),
  current: sampleOf(current, metric),
});

export const withoutProbes = ({ history, current }: Past, metrics: readonly EvidenceSpec[]): Past => {
  const users = (sample: Sample): Sample =>
    ofUsers(sample, metrics.find(({ name }) => name === sample.metric)?.signals);
  return { history: history.map(users), current: current.map(users) };
};

export const readPast = async (
  { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  source: MetricsProvider,
  queries: readonly BoundQuery[],
): Promise<Past> => {
  const asked = queries.filter(({ kind }) => kind !== 'measured');
  if (asked.length === 0) return { history: [], current: [] };
  const history = await readHistory(source, asked, now - HISTORY_MS, now, signal);
  const hasHistory = ({ metric }: BoundQuery): boolean =>
    history.some((one) => one.metric === metric && one.kind === 'counters');
  const open = asked.filter((query) => query.kind === 'latency' || !hasHistory(query));
  return { history, current: await source.sample(open, now - 60_000, now, signal) };
};

export const calibrateAll = (
  analysed: readonly EvidenceSpec[],
  { history, current }: Past,
  canaryPods: number,
): Pick<Facts, 'metrics' | 'calibrations'> & { readonly findings: readonly Finding[] } => {
  const found = analysed.map((metric) => {
    const calibration = calibrate(metric, sampleOf(history, metric), canaryPods, sampleOf(current, metric));
    return { metric, calibration };
  });
  return {
    metrics: found.map(({ metric, calibration }) =>
      withBaseline(metric, sampleOf(history, metric), metric.kind === 'counted' ? [null] : calibration.bounds),
    ),
    calibrations: Object.fromEntries(found.map(({ metric, calibration }) => [metric.name, calibration])),
    findings: found.flatMap(({ metric, calibration }) => [
      ...(calibration.history === null && !hasNoUsers(metric, history) ? [withoutHistory(metric)] : []),
      ...(metric.kind === 'latency' && calibration.bounds.length === 0 ? [noBounds(metric)] : []),
    ]),
  };
};

/** A preset's history of probes alone: `thinTraffic` warns of that. */
const hasNoUsers = (metric: EvidenceSpec, history: Past['history']): boolean =>
  metric.signals !== undefined && requestsPerMs(sampleOf(history, metric)) === 0;

const withoutHistory = ({ name }: EvidenceSpec): Finding =>
  finding(
    'metrics-no-history',
    whereOf({ name }),
    'Stable has no history in the source: whether its failures come in clumps is learnt while the steps run.',
    'Until stable has failed a few times, a rollback takes a few more failures. A store with 15 minutes of history spares these.',
  );

const noBounds = ({ name }: EvidenceSpec): Finding =>
  finding(
    'histogram-missing-buckets',
    whereOf({ name }),
    'The histogram has no finite bound of stable to judge by.',
    'See that its `_bucket` series are selected.',
  );
