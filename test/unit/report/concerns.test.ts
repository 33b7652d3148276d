import { expect, test } from 'vitest';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { promotedRollout } from '../../fakes/report-fixtures.ts';

test("the headline of several Deployments has any member's concern, and so has only that member's row", () => {
  const { plan, analysis } = promotedRollout;
  const lead = {
    ...promotedRollout,
    plan: { ...plan, target: { ...plan.target, groupDeployments: ['checkout', 'cart'] } },
  };
  const cart = {
    ...promotedRollout,
    plan: { ...plan, target: { ...plan.target, deployment: 'cart' } },
    analysis: { ...analysis, concerns: [{ kind: 'route-vanished', text: '' }] },
  } as const;
  const comment = renderPullRequestComment(
    { kind: 'finished', rollout: { ...lead, members: [lead, cart] } },
    { now: 0, journal: [], pods: [], showsPodLogs: false },
  );

  expect(comment.split('\n').filter((line) => line.includes('a route lost its traffic'))).toEqual([
    expect.stringMatching(/^###/),
    expect.stringMatching(/^\|.*cart/),
  ]);
});
