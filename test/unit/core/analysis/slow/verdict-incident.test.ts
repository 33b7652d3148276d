import { expect, test } from 'vitest';
import type { Evidence, RequestCounts } from '../../../../../src/base/model/evidence.ts';
import { analyseMetrics } from '../../../../../src/core/analysis/questions/compare-rates.ts';
import { NO_EVIDENCE, updateEvidence } from '../../../../../src/core/analysis/statistics/evidence.ts';
import { buildEvidenceSettings } from '../../../../../src/core/analysis/windows/evidence-settings.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from '../../rollout/plan.ts';
import { createMulberry32Random } from '../../rollout/random.ts';
import { DEFAULT_ANALYSIS_CONTEXT } from '../../rollout/verdict-builders.ts';

const WEIGHTS = [0.05, 0.1, 0.2, 0.5, 0.8];
const POLLS_PER_STEP = 12;
const POLL_SECONDS = 5;
const INCIDENT_SECONDS = 60;

const METRIC_WITH_CEILING = { ...COUNTED_ERROR_METRIC, ceiling: 0.02 };
const CALIBRATION = { dispersion: 1, tolerance: 1.1, latencyBounds: [], evidenceWeight: 1, history: null };
const SETTINGS = buildEvidenceSettings(METRIC_WITH_CEILING, CALIBRATION, WEIGHTS.length, null);
const NO_REQUESTS: RequestCounts = { requests: 0, failures: 0 };
const ENOUGH_REQUESTS: RequestCounts = { requests: 99, failures: 0 };

/** Draws a count from a Poisson distribution with this mean. */
const drawPoisson = (random: () => number, mean: number): number => {
  let [count, product] = [0, random()];
  for (; product > Math.exp(-mean); count += 1) product *= random();
  return count;
};

interface IncidentScenario {
  readonly requestsPerSecond: number;
  readonly failing: number;
  /** The factor by which both versions' error rates rise during the incident. */
  readonly incident: number;
  /** The factor by which the canary's error rate always exceeds stable's. */
  readonly canary: number;
}

const isVerdictFailed = (evidence: Evidence, step: number): boolean => {
  const stream = {
    latencyBound: null,
    pending: { stable: null, canary: null },
    total: { stable: NO_REQUESTS, canary: NO_REQUESTS },
    totalsBeforeStep: [],
    evidence,
  };
  const state = { streams: [stream], step: { stable: ENOUGH_REQUESTS, canary: ENOUGH_REQUESTS }, failuresByPod: {} };
  const analysis = { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: CALIBRATION } };
  return (
    analyseMetrics([{ spec: METRIC_WITH_CEILING, state }], { ...DEFAULT_ANALYSIS_CONTEXT, analysis, step })[0]?.kind ===
    'failed'
  );
};

const isReleaseRolledBack = (
  seed: number,
  { requestsPerSecond, failing, incident, canary }: IncidentScenario,
): boolean => {
  const random = createMulberry32Random(seed);
  const incidentStart = random() * WEIGHTS.length * POLLS_PER_STEP * POLL_SECONDS;
  let evidence = NO_EVIDENCE;
  for (let tick = 0; tick < WEIGHTS.length * POLLS_PER_STEP; tick += 1) {
    const [step, now] = [Math.floor(tick / POLLS_PER_STEP), tick * POLL_SECONDS];
    const isDuringIncident = now >= incidentStart && now < incidentStart + INCIDENT_SECONDS;
    const drawCounts = (part: number, worse: number): RequestCounts => {
      const requests = drawPoisson(random, requestsPerSecond * POLL_SECONDS * part);
      const failures = drawPoisson(random, requests * failing * worse * (isDuringIncident ? incident : 1));
      return { requests, failures: Math.min(requests, failures) };
    };
    const part = WEIGHTS[step] ?? 0;
    const counts = {
      step,
      subject: drawCounts(part, canary),
      reference: drawCounts(1 - part, 1),
      referenceUpperLimit: null,
    };
    evidence = updateEvidence(evidence, counts, SETTINGS);
    if (isVerdictFailed(evidence, step)) return true;
  }
  return false;
};

const computeRollbackRate = (scenario: IncidentScenario): number => {
  const runs = Array.from({ length: 400 }, (_, index) => isReleaseRolledBack(index + 1, scenario));
  return runs.filter(Boolean).length / runs.length;
};

test('with a `ceiling`, an incident that hits both versions rolls back at most 2% of good releases', () => {
  expect(computeRollbackRate({ requestsPerSecond: 10, failing: 0.01, incident: 8, canary: 1 })).toBeLessThanOrEqual(
    0.02,
  );
});

test('with a `ceiling`, a canary with five times stable’s error rate is rolled back in at least 95% of runs', () => {
  expect(computeRollbackRate({ requestsPerSecond: 10, failing: 0.01, incident: 1, canary: 5 })).toBeGreaterThanOrEqual(
    0.95,
  );
});
