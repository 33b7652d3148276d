// Describes what a release with `until: verdict` has tested, and what it leaves to the team's own deploy command.

import { listMembers } from '../base/model/group.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isStableOnOldVersion } from '../base/model/serving.ts';
import { getReachedStepWeight } from '../base/model/trickle.ts';
import { formatWeight } from '../base/util/format.ts';
import { boldText, type InlineText, inlineCode, inlineText, joinInline } from './inline.ts';
import { formatOldAndNewVersion } from './versions.ts';

export const NOTHING_TESTED_NOTE =
  'Nothing was tested or changed. Your own deploy command releases this version, and that is not analysed.';

const describeTestedVersion = ({ plan: { target }, record }: Rollout): InlineText => {
  const images = joinInline(
    target.images.map(({ image }) => inlineCode(image)),
    ', ',
  );
  const template = target.template === null ? "stable's pod template and config" : 'the new pod template';
  const weight = formatWeight(Math.max(0, ...record.steps.map(getReachedStepWeight)));
  return inlineText`The canary of ${target.deployment} ran ${images} with ${template}, at up to ${weight} of traffic.`;
};

const describeStable = (rollout: Rollout): InlineText => {
  const changed = listMembers(rollout).find(
    ({ plan, observation }) => observation !== null && !isStableOnOldVersion(plan, observation.stable),
  );
  if (changed !== undefined)
    return inlineText`Another client changed ${changed.plan.target.deployment} after the last step.`;
  return inlineText`${boldText(inlineText`Stable has not changed.`)} It runs ${formatOldAndNewVersion(rollout.plan).oldVersion}, and has all traffic again.`;
};

export const describePassedCanary = (rollout: Rollout): readonly InlineText[] => [
  ...listMembers(rollout).map(describeTestedVersion),
  describeStable(rollout),
  inlineText`Your own deploy command updates stable. ${boldText(inlineText`That update is not analysed.`)}`,
];
