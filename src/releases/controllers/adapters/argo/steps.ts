// Reads the steps of an Argo Rollout. The logic follows argoproj/argo-rollouts 1.9, rollout/canary.go and
// utils/replicaset/canary.go.

import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ControllerStep } from '../../../../base/model/controller.ts';
import { parseDuration } from '../../../../base/util/duration.ts';
import { asCount, asRecord, asRecordArray, isRecord, type UnknownRecord } from '../../../../base/util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../../base/util/units.ts';
import { getCountAtPointer } from '../shared.ts';

export const CANARY_STRATEGY_PATH = '/spec/strategy/canary';
export const BLUE_GREEN_STRATEGY_PATH = '/spec/strategy/blueGreen';

export const usesBlueGreenStrategy = (rollout: KubeObject): boolean =>
  isRecord(getValueAtPointer(rollout, BLUE_GREEN_STRATEGY_PATH));

export const listArgoSpecSteps = (rollout: KubeObject): readonly UnknownRecord[] =>
  asRecordArray(getValueAtPointer(rollout, `${CANARY_STRATEGY_PATH}/steps`));

export const getCurrentStepIndex = (rollout: KubeObject): number =>
  getCountAtPointer(rollout, '/status/currentStepIndex');

export const toWeightBasisPoints = (rollout: KubeObject, weight: number): BasisPoints => {
  const maxWeight = getCountAtPointer(rollout, `${CANARY_STRATEGY_PATH}/trafficRouting/maxTrafficWeight`) || 100;
  return Math.min(ALL_TRAFFIC, Math.round((weight * ALL_TRAFFIC) / maxWeight));
};

/** Returns the duration of an Argo Rollouts pause step. A number without a unit is in seconds. */
const getPauseDurationMs = ({ pause }: UnknownRecord): Ms =>
  parseDuration(String(asRecord(pause)['duration'] ?? '').replace(/^\d+$/, '$&s')) ?? 0;

export const isIndefinitePauseStep = ({ pause }: UnknownRecord): boolean =>
  isRecord(pause) && pause['duration'] == null;

/**
 * Lists the indexes in an Argo Rollout's `steps` at which a new traffic weight begins: index 0, and each `setWeight`.
 * Reports show one step for each of them.
 */
const listStepStartIndexes = (steps: readonly UnknownRecord[]): readonly number[] =>
  [...steps.keys()].filter((index) => index === 0 || steps[index]?.['setWeight'] !== undefined);

const buildBlueGreenSteps = (rollout: KubeObject): readonly ControllerStep[] => [
  {
    weight: 0,
    intervalMs: getCountAtPointer(rollout, `${BLUE_GREEN_STRATEGY_PATH}/autoPromotionSeconds`) * 1_000,
    needsApproval: getValueAtPointer(rollout, `${BLUE_GREEN_STRATEGY_PATH}/autoPromotionEnabled`) === false,
  },
  { weight: ALL_TRAFFIC, intervalMs: 0, needsApproval: false },
];

/** Groups each `setWeight` with the pauses and analyses that follow it into one step. */
export const buildArgoSteps = (rollout: KubeObject): readonly ControllerStep[] => {
  if (usesBlueGreenStrategy(rollout)) return buildBlueGreenSteps(rollout);
  const steps = listArgoSpecSteps(rollout);
  return listStepStartIndexes(steps).map((start, index, starts) => {
    const groupedSteps = steps.slice(start, starts[index + 1]);
    return {
      weight: toWeightBasisPoints(rollout, asCount(groupedSteps[0]?.['setWeight']) ?? 0),
      intervalMs: groupedSteps.reduce((sum, step) => sum + getPauseDurationMs(step), 0),
      needsApproval: groupedSteps.some(isIndefinitePauseStep),
    };
  });
};

/**
 * Returns the index of the step whose weight is in effect. While the Argo Rollout's `currentStepIndex` points to a
 * `setWeight`, the pods for that weight are still starting, so the previous step is returned.
 */
export const findActiveArgoStepIndex = (rollout: KubeObject): number => {
  const steps = listArgoSpecSteps(rollout);
  const stepIndex = getCurrentStepIndex(rollout);
  return listStepStartIndexes(steps).findLastIndex(
    (start) => start < stepIndex || (start === stepIndex && steps[stepIndex]?.['setWeight'] === undefined),
  );
};
