// Facts: argoproj/argo-rollouts 1.9, rollout/canary.go and utils/replicaset/canary.go.

import { valueAt } from '../../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { ControllerStep } from '../../../rollout/model/external.ts';
import { countOf, type Fields, fieldsOf, isFields } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../util/units.ts';
import { items } from '../../../workloads/deployment/read/shape.ts';
import { countAt, goDuration } from '../shared.ts';

export const CANARY = '/spec/strategy/canary';
export const BLUE_GREEN = '/spec/strategy/blueGreen';

export const isBlueGreen = (rollout: KubeObject): boolean => isFields(valueAt(rollout, BLUE_GREEN));
export const writtenSteps = (rollout: KubeObject): readonly Fields[] => items(valueAt(rollout, `${CANARY}/steps`));
export const indexOf = (rollout: KubeObject): number => countAt(rollout, '/status/currentStepIndex');

export const shareOf = (rollout: KubeObject, weight: number): BasisPoints => {
  const whole = countAt(rollout, `${CANARY}/trafficRouting/maxTrafficWeight`) || 100;
  return Math.min(ALL_TRAFFIC, Math.round((weight * ALL_TRAFFIC) / whole));
};

/** A bare number is seconds. */
const pauseMs = ({ pause }: Fields): Ms =>
  goDuration(String(fieldsOf(pause)['duration'] ?? '').replace(/^\d+$/, '$&s')) ?? 0;

export const needsPerson = ({ pause }: Fields): boolean => isFields(pause) && pause['duration'] == null;

/** Where one of our steps begins: at each `setWeight`, and at what comes before the first. */
const startsOf = (steps: readonly Fields[]): readonly number[] =>
  steps.flatMap(({ setWeight }, index) => (index === 0 || setWeight !== undefined ? [index] : []));

const blueGreenSteps = (rollout: KubeObject): readonly ControllerStep[] => [
  {
    weight: 0,
    intervalMs: countAt(rollout, `${BLUE_GREEN}/autoPromotionSeconds`) * 1_000,
    approval: valueAt(rollout, `${BLUE_GREEN}/autoPromotionEnabled`) === false,
  },
  { weight: ALL_TRAFFIC, intervalMs: 0, approval: false },
];

/** A weight with the pauses and analyses that follow it is one step. */
export const stepsOf = (rollout: KubeObject): readonly ControllerStep[] => {
  if (isBlueGreen(rollout)) return blueGreenSteps(rollout);
  const steps = writtenSteps(rollout);
  return startsOf(steps).map((start, index, starts) => {
    const own = steps.slice(start, starts[index + 1]);
    return {
      weight: shareOf(rollout, countOf(own[0]?.['setWeight']) ?? 0),
      intervalMs: own.reduce((sum, step) => sum + pauseMs(step), 0),
      approval: own.some(needsPerson),
    };
  });
};

/** While the index stands at a `setWeight`, its pods start and the weight before holds. */
export const stepInForce = (rollout: KubeObject): number => {
  const [steps, at] = [writtenSteps(rollout), indexOf(rollout)];
  return startsOf(steps).findLastIndex(
    (start) => start < at || (start === at && steps[at]?.['setWeight'] === undefined),
  );
};
