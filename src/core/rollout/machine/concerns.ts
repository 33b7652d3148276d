import type { Concern } from '../../../base/model/concern.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { listConcerns } from '../../analysis/verdicts.ts';

/** Records a concern, unless the rollout has one of its kind. */
export const withConcern = (rollout: Rollout, concern: Concern): Rollout => {
  const { concerns = [] } = rollout.analysis;
  if (concerns.some(({ kind }) => kind === concern.kind)) return rollout;
  return withWarnings(updateRollout(rollout, { analysis: { concerns: [...concerns, concern] } }), concern.text);
};

/** Reports a problem at full load that was taken for an incident. A rare fault of the new version looks the same. */
const listUnconfirmedProblems = ({ analysis: { rechecks = [] }, record }: Rollout): readonly Concern[] => {
  const step = record.steps.at(-1);
  const fullLoadSince = (step?.weight === ALL_TRAFFIC ? step.startedAt : step?.endedAt) ?? Infinity;
  const text =
    'A problem at full load stopped at weight 0, and did not return soon enough to blame the new version. Check that an incident explains it';
  const hasProblem = rechecks.some(({ outcome, startedAt }) => outcome === 'recovered' && startedAt >= fullLoadSince);
  return hasProblem ? [{ kind: 'did-not-return', text }] : [];
};

/** Records the concerns about the canary, at the end of a step or when its analysis is over. */
export const withNewConcerns = (rollout: Rollout): Rollout => {
  const isFinal = hasStageFlag(rollout.stage, 'isPointOfNoReturn') || rollout.phase === 'passing';
  if (!isFinal && !hasStageFlag(rollout.stage, 'holdsStep')) return rollout;
  return [...listConcerns(rollout, isFinal), ...(isFinal ? listUnconfirmedProblems(rollout) : [])].reduce(
    withConcern,
    rollout,
  );
};
