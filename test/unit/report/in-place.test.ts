import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { describeBypassTraffic } from '../../../src/core/rollout/machine/bypass-traffic.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildReportHeadline } from '../../../src/report/headline.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { promotedRollout, type ReportFixture } from '../../fakes/report-fixtures.ts';
import { buildTestObservation, buildTestPlan } from '../../fakes/rollout.ts';
import { buildPlannedFixture } from './open-rollout-fixtures.ts';
import {
  buildHaltedRollout,
  buildPlanWithPolicy,
  readyCanaryStatus,
  toFinishedReportFixture,
  updatedStableStatus,
} from './open-rollouts.ts';

const plan = buildTestPlan({ promoteAt: 'last-step' });
const halfTraffic = {
  ...promotedRollout.traffic,
  desired: toTrafficSplit(5_000),
  verified: toTrafficSplit(5_000),
};

/** A rollout that halted because stable could not be updated. Stable's old pods and the canary both serve traffic. */
const haltedInPlace = buildHaltedRollout('promote-failed', 'waited 5m for stable: `ImagePullBackOff` on 1 of 10 pods', {
  plan,
  traffic: halfTraffic,
  observation: buildTestObservation({
    observedTraffic: toTrafficSplit(5_000),
    isRouteRestored: false,
    stable: { ...updatedStableStatus, templateHash: 'new', rolledOut: false, ready: 9 },
    canary: readyCanaryStatus,
  }),
});

const rolloutWithBypassTraffic: Rollout = updateRollout(promotedRollout, {
  plan: { ...promotedRollout.plan, bypassingObjects: ['HTTPRoute shop/admin'] },
  analysis: { bypassedRequests: { requests: 120, ms: 30_000 } },
});
const promotedWithBypassWarning: Rollout = updateRollout(rolloutWithBypassTraffic, {
  record: { warnings: [describeBypassTraffic(rolloutWithBypassTraffic) ?? ''] },
});

const FIXTURES: Readonly<Record<string, ReportFixture>> = {
  'halted-in-place': toFinishedReportFixture(haltedInPlace),
  'halted-in-place-image-moved': toFinishedReportFixture({
    ...haltedInPlace,
    reason: {
      code: 'image-moved',
      text: 'stable runs `sha256:cd34`, which is not the image that was judged',
      metric: null,
    },
  }),
  'promoted-with-others-past-the-route': toFinishedReportFixture(promotedWithBypassWarning),
  'planned-in-place': buildPlannedFixture(buildPlanWithPolicy({}, { promoteAt: 'last-step' })),
};

describe('reports of `promote-at: last-step`, and of traffic that bypasses the route', () => {
  test.each(Object.entries(FIXTURES))(
    'the pull request comment for "%s" matches its golden file',
    async (name, fixture) => {
      const extras = { now: fixture.now, journal: [], pods: [], showsPodLogs: true };

      await expect(renderPullRequestComment(fixture.situation, extras)).toMatchFileSnapshot(`golden/${name}.golden.md`);
    },
  );

  const formatHeadline = (rollout: Rollout): string =>
    toPlainText(buildReportHeadline({ kind: 'finished', rollout, reason: rollout.reason } as never, 0));

  test('says "all traffic on the route" instead of "all traffic" if requests bypass the route', () => {
    expect(formatHeadline(promotedRollout)).toContain('serves all traffic ·');
    expect(formatHeadline(promotedWithBypassWarning)).toContain('serves all traffic on the route ·');
    expect(
      formatHeadline(updateRollout(promotedRollout, { analysis: { bypassedRequests: { requests: 120, ms: 30_000 } } })),
    ).toContain('serves all traffic on the route ·');
  });
});
