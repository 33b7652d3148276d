import { describe, expect, test } from 'vitest';
import type { Target } from '../../../src/base/model/target.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { promotedRollout, type ReportFixture } from '../../fakes/report-fixtures.ts';
import { buildTestObservation, buildTestPlan } from '../../fakes/rollout.ts';
import {
  buildHaltedRollout,
  readyCanaryStatus,
  toFinishedReportFixture,
  updatedStableStatus,
} from './open-rollouts.ts';

const { target } = buildTestPlan();
const [image] = target.images;
const container = image?.container ?? '';
const plan = buildTestPlan({
  target: {
    ...target,
    existingCanary: {
      replicas: 2,
      images: [{ container, image: 'registry.example/old:1' }],
      allPodsSelector: 'app=shop',
    },
  } as Target,
});

const renderComment = ({ situation, now }: ReportFixture): string =>
  renderPullRequestComment(situation, { now, journal: [], pods: [], showsPodLogs: true });

const renderPromotedComment = (images: typeof target.images, rolledOut = true): string =>
  renderComment(
    toFinishedReportFixture({
      ...promotedRollout,
      plan: { ...promotedRollout.plan, target: plan.target },
      observation: buildTestObservation({
        isRouteRestored: true,
        stable: updatedStableStatus,
        canary: { ...readyCanaryStatus, replicas: 2, rolledOut, images },
      }),
    }),
  );

describe('reports for an existing canary Deployment', () => {
  test('reports the existing canary Deployment as scaled back only if the last poll showed it', () => {
    expect(renderPromotedComment(target.images)).toContain('scaled back to 2 pods');
    expect(renderPromotedComment(target.images, false)).not.toContain('scaled back to');
    expect(renderPromotedComment(plan.target.existingCanary?.images ?? [])).not.toContain('scaled back to');
    expect(renderPromotedComment(target.images)).not.toContain('canary resources deleted');
  });

  test('manual cleanup restores an existing canary Deployment’s image and replicas, and never deletes it', () => {
    const comment = renderComment(
      toFinishedReportFixture(
        buildHaltedRollout('promote-failed', 'waited 5m for stable', {
          plan,
          observation: buildTestObservation({
            isRouteRestored: false,
            stable: { ...updatedStableStatus, templateHash: 'new', rolledOut: false },
            canary: readyCanaryStatus,
          }),
        }),
      ),
    );

    expect(comment).toContain(`scale deployment/${target.canaryDeployment} --replicas=2`);
    expect(comment).toContain(`set image deployment/${target.canaryDeployment} ${container}=registry.example/old:1`);
    expect(comment).not.toMatch(new RegExp(`delete [^\n]*deployment/${target.canaryDeployment}`));
    expect(comment).not.toContain('removes the canary');
  });
});
