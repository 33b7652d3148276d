// With `route: selector` the versions never have users at the same time. Stable is counted before the switch, and the
// canary is compared with that baseline afterwards.

import type { Evidence, EvidenceStream } from '../../../base/model/evidence.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import type { Target } from '../../../base/model/target.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import {
  addRequestCounts,
  type EvidenceObservation,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
} from '../statistics/evidence.ts';
import { getVersionUnderTest } from './metric-state.ts';
import { filterSampleSeries, listRequestSeries } from './new-series.ts';

const switchesSelector = ({ selectors }: Target): boolean => selectors !== undefined;

/** True if the canary is compared with stable's counts from before the switch. A `measured` query has no counts. */
export const usesStableBaseline = ({ plan }: Pick<Rollout, 'plan'>, spec: PlannedMetric): boolean =>
  switchesSelector(plan.target) && spec.kind !== 'measured';

/** True if the current step records stable's baseline, which happens before the selector switch. */
export const isBaselineStep = ({ plan, phase, traffic }: Rollout): boolean =>
  switchesSelector(plan.target) && phase === 'progressing' && traffic.desired.canary === 0;

/**
 * True if a version has no users during a blue-green switch of the Service's selector, and so must not be counted.
 * Before the switch that is the canary, which only gets probes and smoke tests. After the switch it is stable. Stable's
 * series then disappear if Prometheus scrapes through the Service, or hold the canary's data if they are selected by
 * Service name.
 */
export const isVersionWithoutUsers = (rollout: Rollout, spec: PlannedMetric, version: VersionRole): boolean =>
  usesStableBaseline(rollout, spec) &&
  getVersionUnderTest(rollout) === 'canary' &&
  version === (isBaselineStep(rollout) ? 'canary' : 'stable');

/**
 * Compares all of the canary's requests with stable's counts from before the selector switch, in a two-sample test.
 * The evidence is computed anew on each call, because updating it would count the same baseline again.
 *
 * Testing against an upper limit of stable's error rate (`computeFailureRatioUpperLimit`) would be too lenient, because
 * stable was counted for only one short step. With an allowance for bursts, 0 failures in 77 requests would tolerate an
 * error rate of 47%.
 */
export const compareWithStableBaseline = (
  { evidence, total }: EvidenceStream,
  latest: EvidenceObservation,
  settings: EvidenceSettings,
): Evidence => {
  const subject = addRequestCounts(evidence.subject, latest.subject);
  return updateEvidence(NO_EVIDENCE, { step: latest.step, subject, reference: total.stable }, settings);
};

/** The Prometheus Operator and older annotation-based scrape configs put the scraped Service in these labels. */
const SERVICE_LABELS = ['service', 'kubernetes_name'];

const isScrapedViaService = ({ id }: Series, service: string | null): boolean =>
  SERVICE_LABELS.some((label) => parseSeriesLabels(id).get(label) === service);

/**
 * Drops the series scraped through the main Service, if the sample also has series from the canary Service. After a
 * selector switch, both Services select the canary's pods, so a ServiceMonitor scrapes each pod twice.
 */
export const withoutDuplicateScrapes = (target: Target, sample: Sample): Sample => {
  if (!switchesSelector(target)) return sample;
  if (!listRequestSeries(sample).some((series) => isScrapedViaService(series, target.canaryService))) return sample;
  return filterSampleSeries(sample, (series) => !isScrapedViaService(series, target.service));
};
