// Says what a control has shown.

import type { Control, Recheck } from '../../../base/model/recheck.ts';
import { formatCount, formatRatio, quoteRouteLabel } from '../../../base/util/format.ts';
import { hasCanaryMissedWarmUp, hasControlOvertakenCanary, isRouteSlowOnlyInCanary } from '../../analysis/control.ts';

/** Returns a sentence that compares the control with the canary, or null if it was not measured. */
export const describeControlResult = (control: Control): string | null => {
  const { symptom, pods, canary, measured, slowRoute, laterHalf } = control;
  if (measured === undefined) return null;
  const subject = pods === 1 ? 'A fresh pod of the old version' : `${pods} fresh pods of the old version`;
  const requests = `${pods === 1 ? 'its' : 'their'} first ${formatCount(measured.requests)} requests`;
  const formatShare = (share: number): string => formatRatio(Number(Math.min(1, share).toFixed(2)));
  switch (symptom) {
    case 'slowness':
      if (slowRoute?.measured !== undefined && isRouteSlowOnlyInCanary(control))
        return `${subject} had ${slowRoute.measured.level.toFixed(1)}x stable's latency on ${quoteRouteLabel(slowRoute.route)}, and the canary ${slowRoute.canary.level.toFixed(1)}x`;
      if (laterHalf?.measured !== undefined && hasControlOvertakenCanary(control))
        return `${subject} had ${laterHalf.measured.level.toFixed(1)}x stable's latency in the later half of ${requests}, and the canary ${laterHalf.canary.level.toFixed(1)}x`;
      return `${subject} had ${measured.level.toFixed(1)}x stable's latency in ${requests}, and the canary ${canary.level.toFixed(1)}x${hasCanaryMissedWarmUp(control) ? '. Only the old version got faster' : ''}`;
    case 'first-failures':
      return `${subject} failed ${formatCount(measured.level * pods)} of ${requests}`;
    case 'silence':
      return `${subject} answered ${formatCount(measured.level * measured.requests)} requests at the same weight, where about ${formatCount(measured.requests)} were expected`;
    case 'missing-responses':
      return `${subject} served ${formatShare(measured.level)} of the requests that the weight should send, and the canary ${formatShare(canary.level)}`;
  }
};

export type AfterControl = 'repeat' | 'recheck' | 'roll-back';

const describeConclusion = ({ outcome }: Recheck, { symptom }: Control, next: AfterControl): string => {
  if (next === 'recheck') return 'That does not clear the new version';
  if (outcome !== 'continued')
    return 'The step is repeated with new canary pods, in case a pod or its node was the cause';
  if (symptom === 'silence') return 'That is not clearly more than the canary answered, so the first weight follows';
  return symptom === 'missing-responses'
    ? 'The other requests bypass the route'
    : 'New pods of this service warm up, so the canary may do the same';
};

/** Returns the warning for a control after which the rollout goes on, or that could not be measured. */
export const describeFinishedControl = (recheck: Recheck, control: Control, next: AfterControl): string => {
  if (control.wasInterrupted)
    return 'The comparison with a fresh pod of the old version was interrupted. The step is repeated with new canary pods';
  if (control.problem !== undefined)
    return `The canary could not be compared with a fresh pod of the old version, so a warm-up may count against it. Cause: ${control.problem}`;
  return `${describeControlResult(control)}. ${describeConclusion(recheck, control, next)}`;
};
