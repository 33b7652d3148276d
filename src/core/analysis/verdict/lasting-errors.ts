// On a service with recurring incidents, each of them counts as one burst of failures, so the comparison of error rates
// needs minutes to prove a fault that only shows at full load. How long the failures last tells it from an incident.

import { formatRate, formatRatio } from '../../../base/util/format.ts';
import { ALL_ERRORS, ERROR_STREAM_INDEX } from '../counting/service-counts.ts';
import { canRecheckMetric, hasFullWeight, isSymptomExplained } from '../experiments/doubt.ts';
import { buildVerdict, holdForEvidence } from '../questions/answer.ts';
import { isClearlyAbove } from '../questions/whole-service.ts';
import { compareWithRecurringIncidents, getRecurringIncidentMs } from '../service/recurring-incidents.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { type Check, getStepProgress } from './check.ts';
import { buildServiceWindows } from './whole-service.ts';

/** The failures' duration rules out a burst, so each of them counts. */
const WITHOUT_BURSTS = 1;

/** Holds a canary that fails at full load while that may be a usual incident, and then asks for a recheck. */
export const askLastingErrors: Check = (rollout, spec, metric) => {
  if (spec.kind !== 'counted' || spec.judge !== 'comparison' || !canRecheckMetric(rollout, spec)) return null;
  if (!hasFullWeight(rollout, metric) || getRecurringIncidentMs(rollout.plan) === 0) return null;
  const windows = buildServiceWindows(rollout, spec, metric, ERROR_STREAM_INDEX);
  if (windows === null) return null;
  // The usual ratio includes the incidents, so it is already far above the service's ratio between them.
  const { canary, usualRatio } = windows;
  if (!isClearlyAbove(canary, Math.max(usualRatio, spec.floor ?? 0), WITHOUT_BURSTS)) return null;

  const incident = compareWithRecurringIncidents(rollout.plan, metric, ALL_ERRORS, usualRatio);
  if (incident === 'has-ended' || isSymptomExplained(rollout, metric, ALL_ERRORS)) return null;

  const state = `canary ${formatRate(canary.failures, canary.requests)}, up from ${formatRatio(usualRatio)} before the rollout`;
  if (incident === 'may-end') {
    const holdText = `${state}. Stable's history has several such incidents. The weight is held until this one ends`;
    return holdForEvidence(holdText, getStepProgress(rollout));
  }
  return {
    ...buildVerdict('failed', `${state}. That has lasted longer than the incidents in stable's history`),
    recheckCause: { ...ALL_ERRORS, degradedLevel: computeFailureRatio(canary), healthyLevel: usualRatio },
  };
};
