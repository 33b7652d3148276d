// Reads the results of an Argo Rollout's AnalysisRuns. The logic follows argoproj/argo-rollouts 1.9.1,
// analysis/analysis.go and rollout/sync.go.

import { findStatusCondition } from '../../../../base/kube/conditions.ts';
import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { getControllerUid } from '../../../../base/kube/owned.ts';
import { createListRef, type ListRef } from '../../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { ControllerCheck } from '../../../../base/model/controller.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import { createAbortReason } from '../../../../base/model/reason.ts';
import type { ControllerSnapshot } from '../../../../base/ports/external-controller.ts';
import { asCount, asRecordArray, asString, type UnknownRecord } from '../../../../base/util/shape.ts';
import { createOutcomeReason, getStringAtPointer, sanitizeControllerMessage } from '../shared.ts';
import { POD_TEMPLATE_HASH_LABEL } from './replica-sets.ts';

export const getAnalysisRunListRef = ({ ref, object }: ControllerSnapshot): ListRef =>
  createListRef(
    { apiVersion: ref.apiVersion, kind: 'AnalysisRun', plural: 'analysisruns' },
    ref.namespace,
    `${POD_TEMPLATE_HASH_LABEL}=${getStringAtPointer(object, '/status/currentPodHash')}`,
  );

/**
 * Converts a metric's result in an Argo AnalysisRun to a verdict. Passing requires a successful measurement, because a
 * terminated AnalysisRun reports Successful regardless of its measurements.
 */
const toMetricResultVerdict = ({ phase, dryRun, successful }: UnknownRecord): ControllerCheck['verdict'] => {
  if (dryRun === true) return 'ignored';
  if (phase === 'Failed' || phase === 'Error') return 'failed';
  if (phase === 'Inconclusive') return 'held';
  return (asCount(successful) ?? 0) > 0 ? 'pass' : 'pending';
};

/**
 * Parses an Argo AnalysisRun measurement such as `[0.98]` or `0.98`. Returns null for any other value, which is never
 * shown because it may contain a server's whole response.
 */
const parseMeasurementValue = (value: unknown): number | null => {
  const number = Number(/^\[?(-?[\d.]+(?:e[-+]?\d+)?)\]?$/.exec(asString(value) ?? '')?.[1]);
  return Number.isFinite(number) ? number : null;
};

const summariseAnalysisRunMetric = (run: KubeObject, result: UnknownRecord): ControllerCheck => {
  const spec = asRecordArray(getValueAtPointer(run, '/spec/metrics')).find(({ name }) => name === result['name']) ?? {};
  const value = parseMeasurementValue(asRecordArray(result['measurements']).at(-1)?.['value']);
  const parts: string[] = [];
  if (value !== null) parts.push(`last value ${Number(value.toPrecision(4))}`);
  const counts = ['successful', 'failed', 'inconclusive', 'error']
    .filter((kind) => asCount(result[kind]))
    .map((kind) => `${asCount(result[kind])} ${kind}`);
  parts.push(`measurements: ${counts.join(', ') || 'none'}`);
  for (const key of ['successCondition', 'failureCondition']) {
    const condition = asString(spec[key]);
    if (condition) parts.push(`${key} \`${sanitizeControllerMessage(condition)}\``);
  }
  return {
    name: toSanitizedLine(asString(result['name']) ?? ''),
    verdict: toMetricResultVerdict(result),
    value,
    explanation: parts.join('; '),
  };
};

/** Returns each metric's result from the newest AnalysisRun that has it. */
export const listLatestAnalysisRunResults = (snapshot: ControllerSnapshot): readonly ControllerCheck[] => {
  const checks = snapshot.cache
    .list(getAnalysisRunListRef(snapshot))
    .filter((run) => getControllerUid(run) === snapshot.object.metadata.uid)
    .sort((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''))
    .flatMap((run) =>
      asRecordArray(getValueAtPointer(run, '/status/metricResults')).map((result) =>
        summariseAnalysisRunMetric(run, result),
      ),
    );
  return [...new Map(checks.map((check) => [check.name, check])).values()];
};

/**
 * Explains why an Argo Rollout was aborted. Argo Rollouts appends the cause to the message of the Progressing
 * condition. If there is neither a cause nor a failed AnalysisRun, a user is assumed to have aborted it.
 */
export const explainRolloutAbort = (snapshot: ControllerSnapshot, title: string): Reason => {
  const message = asString(findStatusCondition(snapshot.object['status'], 'Progressing')?.['message']) ?? '';
  const cause = sanitizeControllerMessage(/^Rollout aborted update to revision \d+: (.+)/s.exec(message)?.[1] ?? '');
  const failedCheck = listLatestAnalysisRunResults(snapshot).find(({ verdict }) => verdict === 'failed');
  if (cause === '') {
    if (failedCheck === undefined) return createAbortReason(`a user in ${title}`);
    const text = `${title} reports that ${failedCheck.name} failed (${failedCheck.explanation})`;
    return createOutcomeReason('metric-failed', text, failedCheck.name);
  }
  const [metricMessage, metric = null] = /Metric "(.+?)" assessed Failed.*/.exec(cause) ?? [];
  if (metricMessage !== undefined) return createOutcomeReason('metric-failed', `${title}: ${metricMessage}`, metric);
  return createOutcomeReason(
    cause.includes('timed out progressing') ? 'canary-not-ready' : 'engine-failed',
    `${title}: ${cause}`,
  );
};
