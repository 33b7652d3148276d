import { expect, test } from 'vitest';
import { HPA_KIND, SCALED_OBJECT } from '../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../src/base/kube/refs.ts';
import type { Target } from '../../../src/base/model/target.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildTestObservation, buildTestPlan } from '../../fakes/rollout.ts';
import {
  buildHaltedRollout,
  readyCanaryStatus,
  rolloutPausedAtWeight,
  toFinishedReportFixture,
  updatedStableStatus,
} from './open-rollouts.ts';

const HPA_REF = createObjectRef(HPA_KIND, 'shop', 'checkout');
const SCALED_OBJECT_REF = createObjectRef(SCALED_OBJECT, 'shop', 'checkout');
const PAUSED_ANNOTATION_PATH = '/metadata/annotations/autoscaling.keda.sh~1paused';

/**
 * Renders the comment of a halted rollout that only manual cleanup can undo, because stable was changed and `abort` is
 * rejected.
 */
const renderHaltedComment = (changes: Partial<Target>): string => {
  const plan = buildTestPlan({ target: { ...buildTestPlan().target, ...changes } as Target });
  const observation = buildTestObservation({
    isRouteRestored: false,
    stable: { ...updatedStableStatus, templateHash: 'new', rolledOut: false },
    canary: readyCanaryStatus,
  });
  const { situation, now } = toFinishedReportFixture(
    buildHaltedRollout('promote-failed', 'waited 5m for stable', { plan, observation }),
  );
  return renderPullRequestComment(situation, { now, journal: [], pods: [], showsPodLogs: true });
};

test('a halted rollout reports that the autoscaler stays pinned, and its original value', () => {
  const comment = renderHaltedComment({
    autoscaler: { ref: HPA_REF, pinnedFields: [{ path: '/spec/minReplicas', originalValue: 2, pinnedValue: 5 }] },
  });

  expect(comment).toContain('HorizontalPodAutoscaler `checkout` stays pinned until the rollout ends');
  expect(comment).toContain('`minReplicas` at `5` (before: `2`)');
  expect(renderHaltedComment({})).not.toContain('stays pinned');
});

test('manual cleanup deletes the copies, and restores the autoscaler’s bounds before it deletes the state', () => {
  const comment = renderHaltedComment({
    autoscaler: {
      ref: HPA_REF,
      pinnedFields: [
        { path: '/spec/minReplicas', originalValue: null, pinnedValue: 5 },
        { path: '/spec/maxReplicas', originalValue: 9, pinnedValue: 5 },
      ],
    },
    copiedResources: [{ ref: { ...HPA_REF, name: 'checkout-canary' }, manifest: {} }],
  });
  const restoreIndex = comment.indexOf(
    `patch horizontalpodautoscalers.autoscaling/checkout --type merge -p '{"spec":{"minReplicas":null,"maxReplicas":9}}'`,
  );

  expect(comment).toMatch(/delete [^\n]*horizontalpodautoscalers\.autoscaling\/checkout-canary/);
  expect(restoreIndex).toBeGreaterThan(0);
  expect(comment.indexOf('delete configmap/')).toBeGreaterThan(restoreIndex);
});

test('manual cleanup deletes a copied Service by a resource name that kubectl accepts', () => {
  const ref = { ...HPA_REF, apiVersion: 'v1', kind: 'Service', plural: 'services', name: 'checkout-metrics-canary' };

  expect(renderHaltedComment({ copiedResources: [{ ref, manifest: {} }] })).toMatch(
    /delete [^\n]* services\/checkout-metrics-canary/,
  );
});

test('manual cleanup restores the original annotation of a paused ScaledObject', () => {
  const renderWithOriginalValue = (originalValue: string | null): string =>
    renderHaltedComment({
      autoscaler: {
        ref: SCALED_OBJECT_REF,
        pinnedFields: [{ path: PAUSED_ANNOTATION_PATH, originalValue, pinnedValue: 'true' }],
      },
    });

  expect(renderWithOriginalValue(null)).toContain(
    'annotate scaledobjects.keda.sh/checkout autoscaling.keda.sh/paused- --overwrite',
  );
  expect(renderWithOriginalValue('false')).toContain('autoscaling.keda.sh/paused=false --overwrite');
});

test('manual cleanup commands never contain a value that a shell would expand', () => {
  const comment = renderHaltedComment({
    autoscaler: {
      ref: SCALED_OBJECT_REF,
      pinnedFields: [{ path: PAUSED_ANNOTATION_PATH, originalValue: '$(id)', pinnedValue: 'true' }],
    },
  });

  expect(comment).not.toContain('paused=$(id)');
  expect(comment).not.toContain('delete configmap/');
});

test('a rollout paused by `until` also reports that the autoscaler stays pinned', () => {
  const autoscaler = { ref: HPA_REF, pinnedFields: [{ path: '/spec/minReplicas', originalValue: 2, pinnedValue: 5 }] };
  const plan = { ...rolloutPausedAtWeight.plan, target: { ...rolloutPausedAtWeight.plan.target, autoscaler } };
  const renderComment = ({ situation, now }: ReturnType<typeof toFinishedReportFixture>): string =>
    renderPullRequestComment(situation, { now, journal: [], pods: [], showsPodLogs: true });

  expect(renderComment(toFinishedReportFixture({ ...rolloutPausedAtWeight, plan }))).toContain(
    '`checkout` stays pinned until the rollout ends',
  );
  expect(renderComment(toFinishedReportFixture(rolloutPausedAtWeight))).not.toContain('stays pinned');
});

test('manual cleanup deletes the router’s canary Ingress before the canary Deployment', () => {
  const ingressKind = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses', namespace: 'shop' };
  const comment = renderHaltedComment({ routerObjects: [{ ...ingressKind, name: 'checkout-canary' }] });
  const removalIndex = comment.indexOf('delete ingresses.networking.k8s.io/checkout-canary');

  expect(comment).toContain('get ingresses.networking.k8s.io checkout-canary -o yaml');
  expect(removalIndex).toBeGreaterThan(0);
  expect(comment.indexOf('delete deployment/checkout-canary')).toBeGreaterThan(removalIndex);
});
