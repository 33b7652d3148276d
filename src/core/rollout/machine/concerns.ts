import type { Concern } from '../../../base/model/concern.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { listConcerns } from '../../analysis/verdicts.ts';

/** Records a concern, unless the rollout has one of its kind. */
export const withConcern = (rollout: Rollout, concern: Concern): Rollout => {
  const { concerns = [] } = rollout.analysis;
  if (concerns.some(({ kind }) => kind === concern.kind)) return rollout;
  return withWarnings(updateRollout(rollout, { analysis: { concerns: [...concerns, concern] } }), concern.text);
};

/** Takes a concern out of the headline. Its warning stays in the report's details. */
export const withoutConcern = (rollout: Rollout, kind: Concern['kind']): Rollout => {
  const { concerns = [] } = rollout.analysis;
  const others = concerns.filter((concern) => concern.kind !== kind);
  return others.length === concerns.length ? rollout : updateRollout(rollout, { analysis: { concerns: others } });
};

/** Records the concerns about the canary, at the end of a step or when its analysis is over. */
export const withNewConcerns = (rollout: Rollout): Rollout => {
  const isFinal = hasStageFlag(rollout.stage, 'isPointOfNoReturn') || rollout.phase === 'passing';
  if (!isFinal && !hasStageFlag(rollout.stage, 'holdsStep')) return rollout;
  return listConcerns(rollout, isFinal).reduce(withConcern, rollout);
};
