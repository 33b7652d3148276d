// With `route: selector` the versions never have users at the same time. Stable is counted before the switch, and the canary is
// compared with that baseline afterwards.
import type { Evidence } from '../rollout/model/metric.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { MetricState, Rollout, Stream } from '../rollout/model/rollout.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { formatCount } from '../util/format.ts';
import type { Arm } from '../util/units.ts';
import { addTallies, addTick, type EvidenceSettings, NO_EVIDENCE, type Tick } from './evidence.ts';
import { subjectOf } from './metric-state.ts';
import { requestSeries } from './new-series.ts';

/** Whether the metric compares the canary with stable's baseline. */
export const usesBaseline = ({ plan }: Pick<Rollout, 'plan'>, spec: MetricSpec): boolean =>
  plan.target.selectors !== undefined && spec.kind !== 'measured';

/** The step before the switch. */
export const isBaselineStep = ({ plan, phase, traffic }: Rollout): boolean =>
  plan.target.selectors !== undefined && phase === 'progressing' && traffic.wanted.canary === 0;

/**
 * The version without users is not counted. The canary has only probes and checks before the switch. Afterwards, stable's
 * series vanish if Prometheus scrapes through the Service, or are the canary's if they are selected by the Service's name.
 */
export const isIdle = (rollout: Rollout, spec: MetricSpec, arm: Arm): boolean =>
  usesBaseline(rollout, spec) &&
  subjectOf(rollout) === 'canary' &&
  arm === (isBaselineStep(rollout) ? 'canary' : 'stable');

/**
 * Tests all of the canary's requests against the baseline, as two samples. The limit that `frozenLimit` derives from stable's
 * counts is too loose for one short step: 0 failures in 77 requests, with bursts allowed for, excused an error rate of 47%.
 */
export const againstBaseline = ({ evidence, total }: Stream, tick: Tick, settings: EvidenceSettings): Evidence => {
  const subject = addTallies(evidence.subject, tick.subject);
  return addTick(NO_EVIDENCE, { step: tick.step, subject, reference: total.stable, frozen: null }, settings);
};

/** Before the switch there is nothing to analyse yet. */
export const withBaselineVerdict = (metric: MetricState): MetricState => {
  const { requests = 0 } = metric.streams[0]?.total.stable ?? {};
  const explanation = `no users on the canary yet. Stable's baseline has ${formatCount(requests)} requests`;
  return metric.streams.length === 0 ? metric : { ...metric, verdict: { kind: 'ignored', odds: null, explanation } };
};

/** The labels that name the scraped Service: the Prometheus Operator's, and that of older annotation-based scrape configs. */
const SERVICE_LABELS = ['service', 'kubernetes_name'];

const isVia = ({ id }: Series, service: string | null): boolean =>
  SERVICE_LABELS.some((label) => labelsOf(id).get(label) === service);

/** After the switch both Services select the canary's pods, and a ServiceMonitor scrapes each pod twice. */
export const scrapedOnce = ({ selectors, service, canaryService }: Target, sample: Sample): Sample => {
  if (selectors === undefined || !requestSeries(sample).some((one) => isVia(one, canaryService))) return sample;
  const once = <One extends Series>(all: readonly One[]): readonly One[] => all.filter((one) => !isVia(one, service));
  if (sample.kind === 'counters')
    return { ...sample, requests: once(sample.requests), failures: once(sample.failures) };
  if (sample.kind !== 'buckets') return sample;
  return { ...sample, buckets: once(sample.buckets), ...(sample.sums && { sums: once(sample.sums) }) };
};
