// Reads the analysis settings of a Flagger Canary. The logic follows fluxcd/flagger 1.44,
// pkg/apis/flagger/v1beta1/canary.go and pkg/controller/scheduler*.go.

import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { ControllerStep } from '../../../../base/model/controller.ts';
import { parseDuration } from '../../../../base/util/duration.ts';
import {
  asArray,
  asCount,
  asRecord,
  asRecordArray,
  asString,
  type UnknownRecord,
} from '../../../../base/util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../../base/util/units.ts';
import { getCountAtPointer, getStringAtPointer, isTrueAtPointer } from '../shared.ts';

export const getAnalysisSpec = (canary: KubeObject): UnknownRecord =>
  asRecord(getValueAtPointer(canary, '/spec/analysis') ?? getValueAtPointer(canary, '/spec/canaryAnalysis'));

export const isAnalysisSkipped = (canary: KubeObject): boolean =>
  isTrueAtPointer(canary, '/spec/skipAnalysis') || Object.keys(getAnalysisSpec(canary)).length === 0;

export const getAnalysisIntervalMs = (canary: KubeObject): Ms =>
  Math.max(10_000, parseDuration(asString(getAnalysisSpec(canary)['interval']) ?? '') ?? 60_000);

export const getFailedChecksThreshold = (canary: KubeObject): number =>
  asCount(getAnalysisSpec(canary)['threshold']) || 1;

/**
 * Returns true if Flagger uses its `kubernetes` provider, which has no router. Flagger's `-mesh-provider` flag can also
 * select it, which the Canary does not show. That case is detected when the status counts iterations although the spec
 * requests none.
 */
const usesKubernetesProvider = (canary: KubeObject): boolean =>
  getStringAtPointer(canary, '/spec/provider') === 'kubernetes' ||
  (!asCount(getAnalysisSpec(canary)['iterations']) &&
    getCountAtPointer(canary, '/status/iterations') > 0 &&
    getCountAtPointer(canary, '/status/canaryWeight') === 0);

/**
 * Returns the number of analysis iterations of a Flagger Canary. A count above 0 means blue-green or an A/B test.
 * Without a router, Flagger defaults to 10.
 */
export const getIterationCount = (canary: KubeObject): number =>
  asCount(getAnalysisSpec(canary)['iterations']) || (usesKubernetesProvider(canary) ? 10 : 0);

/**
 * Returns the canary's weight after Flagger's last blue-green iteration: 100% with a router, and 0 without. Returns
 * null if the Canary has no `spec.provider`, because Flagger's command-line flag then decides whether there is a
 * router.
 */
export const getWeightAfterBlueGreenIterations = (canary: KubeObject): BasisPoints | null => {
  if (usesKubernetesProvider(canary)) return 0;
  return getStringAtPointer(canary, '/spec/provider') === '' ? null : ALL_TRAFFIC;
};

export const listWebhookNames = (canary: KubeObject, ...types: readonly string[]): readonly string[] =>
  asRecordArray(getAnalysisSpec(canary)['webhooks'])
    .filter(({ type }) => types.includes(asString(type) || 'rollout'))
    .map(({ name }) => toSanitizedLine(asString(name) ?? ''));

/**
 * Lists the traffic weights of a Flagger analysis, in percent. They are the multiples of `stepWeight` if it is set, and
 * otherwise the entries of `stepWeights`.
 *
 * The last multiple is the first that reaches or exceeds the maximum. That maximum is the last entry of `stepWeights`,
 * or else `maxWeight`.
 */
const listStepWeights = (analysis: UnknownRecord): readonly number[] => {
  const stepWeights = asArray(analysis['stepWeights']).flatMap((weight) => asCount(weight) ?? []);
  const step = asCount(analysis['stepWeight']) ?? 0;
  const maxWeight = Math.min(100, stepWeights.at(-1) ?? (asCount(analysis['maxWeight']) || 100));
  if (step === 0) return stepWeights.slice(0, 100);
  return Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step);
};

/**
 * Explains why Flagger would stay at one weight forever, or returns null. Flagger only advances or promotes while
 * `nextStepWeight` is above 0.
 */
export const explainStalledWeights = (canary: KubeObject): string | null => {
  const analysis = getAnalysisSpec(canary);
  if (getIterationCount(canary) > 0 || asCount(analysis['stepWeight'])) return null;
  const weights = [0, ...listStepWeights(analysis)];
  if (weights.length === 1) return 'its analysis has no `stepWeight`, `stepWeights` or `iterations`';
  const lastWeight = weights.find((weight, index) => weight >= 100 || (weights[index + 1] ?? 100) <= weight) ?? 100;
  return lastWeight >= 100 ? null : `its \`stepWeights\` do not increase after ${lastWeight}`;
};

export const buildFlaggerSteps = (canary: KubeObject): readonly ControllerStep[] => {
  const iterations = getIterationCount(canary);
  const weights = iterations > 0 ? [0] : listStepWeights(getAnalysisSpec(canary));
  return weights.map((weight, index) => ({
    weight: Math.min(100, weight) * 100,
    intervalMs: getAnalysisIntervalMs(canary) * Math.max(1, iterations),
    needsApproval:
      listWebhookNames(canary, 'confirm-traffic-increase', index === weights.length - 1 ? 'confirm-promotion' : '')
        .length > 0,
  }));
};
