// Facts: argoproj/argo-rollouts 1.9.1, analysis/analysis.go and rollout/sync.go.

import { conditionOf } from '../../../kube/objects/conditions.ts';
import { valueAt } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, type ListRef, listIn, listRef } from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import type { ControllerCheck } from '../../../rollout/model/external.ts';
import type { Reason } from '../../../rollout/model/reason.ts';
import { countOf, type Fields, textOf } from '../../../util/shape.ts';
import { controllerUid } from '../../../workloads/deployment/read/discovery.ts';
import { items, plain } from '../../../workloads/deployment/read/shape.ts';
import { quoted, reasonOf, textAt } from '../shared.ts';

export const HASH = 'rollouts-pod-template-hash';

export const runsOf = ({ ref, object }: ControllerSnapshot): ListRef =>
  listRef(
    { apiVersion: ref.apiVersion, kind: 'AnalysisRun', plural: 'analysisruns' },
    ref.namespace,
    `${HASH}=${textAt(object, '/status/currentPodHash')}`,
  );

/** A run that was cut off reads Successful, whatever it measured. */
const verdictOf = ({ phase, dryRun, successful }: Fields): ControllerCheck['verdict'] => {
  if (dryRun === true) return 'ignored';
  if (phase === 'Failed' || phase === 'Error') return 'failed';
  if (phase === 'Inconclusive') return 'held';
  return (countOf(successful) ?? 0) > 0 ? 'pass' : 'pending';
};

/** `[0.98]` or `0.98`. Anything else may be the whole answer of a server, and is not shown. */
const numberIn = (value: unknown): number | null => {
  const number = Number(/^\[?(-?[\d.]+(?:e[-+]?\d+)?)\]?$/.exec(textOf(value) ?? '')?.[1]);
  return Number.isFinite(number) ? number : null;
};

const checkOf = (run: KubeObject, result: Fields): ControllerCheck => {
  const spec = items(valueAt(run, '/spec/metrics')).find(({ name }) => name === result['name']) ?? {};
  const value = numberIn(items(result['measurements']).at(-1)?.['value']);
  const counts = ['successful', 'failed', 'inconclusive', 'error'].flatMap((kind) =>
    countOf(result[kind]) ? [`${countOf(result[kind])} ${kind}`] : [],
  );
  const parts = [
    ...(value === null ? [] : [`last value ${Number(value.toPrecision(4))}`]),
    `measurements: ${counts.join(', ') || 'none'}`,
    ...['successCondition', 'failureCondition'].flatMap((key) =>
      textOf(spec[key]) ? [`${key} \`${quoted(textOf(spec[key]) ?? '')}\``] : [],
    ),
  ];
  return {
    name: plain(textOf(result['name']) ?? ''),
    verdict: verdictOf(result),
    value,
    explanation: parts.join('; '),
  };
};

/** Of each metric, what the newest run that has it says. */
export const checksOf = (snapshot: ControllerSnapshot): readonly ControllerCheck[] => {
  const checks = listIn(snapshot.seen, runsOf(snapshot))
    .filter((run) => controllerUid(run) === snapshot.object.metadata.uid)
    .sort((one, other) => (one.metadata.creationTimestamp ?? '').localeCompare(other.metadata.creationTimestamp ?? ''))
    .flatMap((run) => items(valueAt(run, '/status/metricResults')).map((result) => checkOf(run, result)));
  return [...new Map(checks.map((check) => [check.name, check])).values()];
};

/** The message ends in the cause; without one, and without a failed run, a person did it. */
export const abortReason = (snapshot: ControllerSnapshot, title: string): Reason => {
  const message = textOf(conditionOf(snapshot.object['status'], 'Progressing')?.['message']) ?? '';
  const cause = quoted(/^Rollout aborted update to revision \d+: (.+)/s.exec(message)?.[1] ?? '');
  const failed = checksOf(snapshot).find(({ verdict }) => verdict === 'failed');
  if (cause === '')
    return failed === undefined
      ? reasonOf('aborted-by-user', `somebody aborted it in ${title}`)
      : reasonOf('metric-failed', `${title}: ${failed.name} failed: ${failed.explanation}`, failed.name);
  const [ofMetric, metric = null] = /Metric "(.+?)" assessed Failed.*/.exec(cause) ?? [];
  if (ofMetric !== undefined) return reasonOf('metric-failed', `${title}: ${ofMetric}`, metric);
  return reasonOf(cause.includes('timed out progressing') ? 'canary-not-ready' : 'engine-failed', `${title}: ${cause}`);
};
