import { UNNOTICED } from '../../rollout/model/external.ts';
import type { Entry } from '../../rollout/model/journal.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { formatWeight } from '../../util/format.ts';

/** What the controller is doing, as a clause that names it. */
export const releaseStatusText = ({ plan, followed, paused }: Rollout): string => {
  const { phase, weight, wait, doing } = followed?.standing ?? UNNOTICED;
  const does = {
    unnoticed: 'has not picked it up yet',
    starting: 'is starting the canary',
    stepping: weight === null ? 'is running its analysis' : `is at ${formatWeight(weight)}`,
    promoting: 'is promoting it',
    returning: 'is shifting traffic back to stable',
    promoted: 'has promoted it',
    'rolled-back': 'has rolled it back',
    superseded: 'is releasing another version',
    stuck: 'is not making progress',
  }[phase];
  const waits = paused !== null ? `, paused by ${paused.by}` : wait === 'approval' ? ', waiting for approval' : '';
  return `${plan.engine?.title ?? ''} ${does}${waits}${doing === null ? '' : `: ${doing}`}`;
};

const groupOf = ({ phase, step, plan }: Rollout): string => {
  if (phase === 'promoting' || phase === 'promoted') return 'promote';
  if (phase === 'rolling-back' || phase === 'rolled-back') return 'roll back';
  const planned = plan.steps[step];
  return planned === undefined
    ? 'prepare'
    : `step ${step + 1} of ${plan.steps.length}: ${formatWeight(planned.weight)}`;
};

type Line = Pick<Entry, 'level' | 'text'>;

const factsOf = (rollout: Rollout): readonly Line[] => [
  ...(rollout.reason === null ? [] : [{ level: 'info', text: rollout.reason.text } as const]),
  { level: 'info', text: releaseStatusText(rollout) },
  ...rollout.warnings.map((text): Line => ({ level: 'warning', text })),
];

/** What has become true between two looks, for the journal. */
export const newsOf = (before: Rollout | null, after: Rollout): readonly Entry[] => {
  const known = before === null ? [] : factsOf(before).map(({ text }) => text);
  const asked = after.asked
    .filter(({ id }) => before?.asked.some((one) => one.id === id) !== true)
    .map(
      ({ name, by, refused }): Line => ({
        level: 'info',
        text: `${by ?? 'someone with cluster access'} requested ${name}${refused === null ? '' : `; refused: ${refused}`}`,
      }),
    );
  const fresh = factsOf(after).filter(({ text }) => !known.includes(text));
  return [...asked, ...fresh].map((line) => ({ ...line, at: after.lookedAt, group: groupOf(after) }));
};
