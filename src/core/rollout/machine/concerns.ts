import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { listConcerns } from '../../analysis/verdicts.ts';

/** Records each kind of concern once, at the end of a step or when the canary's analysis is over. */
export const withNewConcerns = (rollout: Rollout): Rollout => {
  const isFinal = hasStageFlag(rollout.stage, 'isPointOfNoReturn');
  if (!isFinal && !hasStageFlag(rollout.stage, 'holdsStep')) return rollout;
  let current = rollout;
  for (const concern of listConcerns(rollout, isFinal)) {
    const { concerns = [] } = current.analysis;
    if (concerns.some(({ kind }) => kind === concern.kind)) continue;
    current = withWarnings(updateRollout(current, { analysis: { concerns: [...concerns, concern] } }), concern.text);
  }
  return current;
};
