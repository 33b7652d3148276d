import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildReportHeadline } from '../../../src/report/headline.ts';
import { inlineTextToPlain } from '../../../src/report/inline.ts';
import { describeBypassTraffic } from '../../../src/rollout/machine/bypass-traffic.ts';
import { anObservation, aPlan } from '../../fakes/rollout.ts';
import { promoted, type Story } from '../../fakes/stories.ts';
import { arm, canary, finished, halted, planWith } from './open-rollouts.ts';
import { planned } from './stories.ts';

const plan = aPlan({ promoteAt: 'last-step' });
const halfTraffic = { ...promoted.traffic, wanted: toWeightOnlyTraffic(5_000), verified: toWeightOnlyTraffic(5_000) };

/** A rollout that halted because stable could not be updated. Stable's old pods and the canary both serve traffic. */
const haltedInPlace = halted('promote-failed', 'waited 5m for stable: `ImagePullBackOff` on 1 of 10 pods', {
  plan,
  traffic: halfTraffic,
  observation: anObservation({
    traffic: toWeightOnlyTraffic(5_000),
    restored: false,
    stable: { ...arm, template: 'new', rolledOut: false, ready: 9 },
    canary,
  }),
});

const rolloutWithBypassTraffic: Rollout = {
  ...promoted,
  plan: { ...promoted.plan, beside: ['HTTPRoute shop/admin'] },
  outside: { requests: 120, ms: 30_000 },
};
const promotedWithBypassWarning: Rollout = {
  ...rolloutWithBypassTraffic,
  warnings: [describeBypassTraffic(rolloutWithBypassTraffic) ?? ''],
};

const FIXTURES: Readonly<Record<string, Story>> = {
  'halted-in-place': finished(haltedInPlace),
  'halted-in-place-image-moved': finished({
    ...haltedInPlace,
    reason: {
      code: 'image-moved',
      text: 'stable runs `sha256:cd34`, which is not the image that was judged',
      metric: null,
    },
  }),
  'promoted-with-others-past-the-route': finished(promotedWithBypassWarning),
  'planned-in-place': planned(planWith({}, { promoteAt: 'last-step' })),
};

describe('reports of `promote-at: last-step`, and of traffic that bypasses the route', () => {
  test.each(Object.entries(FIXTURES))(
    'the pull request comment for "%s" matches its golden file',
    async (name, fixture) => {
      const extras = { now: fixture.now, journal: [], pods: [], podLines: true };

      await expect(renderPullRequestComment(fixture.situation, extras)).toMatchFileSnapshot(`golden/${name}.golden.md`);
    },
  );

  const formatHeadline = (rollout: Rollout): string =>
    inlineTextToPlain(buildReportHeadline({ kind: 'finished', rollout, reason: rollout.reason } as never, 0));

  test('says "all traffic on the route" instead of "all traffic" if requests bypass the route', () => {
    expect(formatHeadline(promoted)).toContain('serves all traffic ·');
    expect(formatHeadline(promotedWithBypassWarning)).toContain('serves all traffic on the route ·');
    expect(formatHeadline({ ...promoted, outside: { requests: 120, ms: 30_000 } })).toContain(
      'serves all traffic on the route ·',
    );
  });
});
