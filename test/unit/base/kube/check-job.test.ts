import { expect, test } from 'vitest';
import { buildCheckJobCreateRequest, buildCheckJobRef } from '../../../../src/base/kube/check-job.ts';
import { getJobOutcome } from '../../../../src/base/kube/job-outcome.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import type { Json } from '../../../../src/base/util/units.ts';

const target = { namespace: 'shop', deployment: 'checkout', rolloutId: 'r1', annotations: {} } as Target;

const buildCheckJobSpec = (spec: Json, placeholderValues = {}): unknown => {
  const check = { file: 'k8s/a.yaml', timeoutMs: 60_000, trigger: 'start', manifest: { spec } } as const;
  return (
    buildCheckJobCreateRequest(check, { target, execution: { step: 0 }, placeholderValues, stateConfigMapUid: 'u' })
      .body as {
      spec: unknown;
    }
  ).spec;
};

test("a check Job gets no retries and a deadline, and loses an exported Job's TTL and selector", () => {
  const labels = { 'controller-uid': 'x', 'batch.kubernetes.io/job-name': 'old', team: 'a' };

  expect(buildCheckJobSpec({ ttlSecondsAfterFinished: 0, selector: {}, template: { metadata: { labels } } })).toEqual({
    backoffLimit: 0,
    podFailurePolicy: {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
    },
    activeDeadlineSeconds: 120,
    template: { metadata: { labels: { team: 'a' }, annotations: {} }, spec: { restartPolicy: 'Never' } },
  });
});

test("keeps a check Job's own backoffLimit and shorter deadline, and escapes placeholder values", () => {
  const userLimits = { backoffLimit: 2, activeDeadlineSeconds: 30 };

  expect(buildCheckJobSpec({ ...userLimits, a: '{{preview}}' }, { preview: '", "b": "$&' })).toMatchObject({
    ...userLimits,
    a: '", "b": "$&',
  });
});

test('gives each check file and step a unique, label-safe Job name, even for a long Deployment name', () => {
  const longNameTarget = { ...target, deployment: 'a.b'.repeat(60) };
  const names = ['a/a', 'a/b'].flatMap((file) =>
    [-1, 0].map((step) => buildCheckJobRef(longNameTarget, file, { step }).name),
  );

  expect(new Set(names.filter((name) => /^[a-z0-9-]{1,63}$/.test(name))).size).toBe(4);
});

const buildObject = (spec: object, status: object): KubeObject => ({
  apiVersion: '',
  kind: '',
  metadata: { name: 'a' },
  spec,
  status,
});
const buildJob = (spec = {}, restartPolicy = 'Never', ...conditions: object[]): KubeObject =>
  buildObject({ ...spec, template: { spec: { restartPolicy, containers: [{ name: 'test' }] } } }, { conditions });
const buildPod = (phase: string, states: Record<string, object>): KubeObject => {
  const containers = Object.entries(states).map(([name, state]) => ({ name, state }));
  return buildObject({ containers }, { phase, containerStatuses: containers });
};
const buildTerminatedState = (exitCode: number, reason = 'Error') => ({
  terminated: { exitCode, reason, message: 'the end of its log' },
});
const buildPodWithSidecar = (state: object): KubeObject => buildPod('Running', { proxy: { running: {} }, test: state });
const buildFailedJob = (reason: string): KubeObject =>
  buildJob({}, 'Never', { type: 'Failed', status: 'True', reason });
const unschedulablePod = buildObject(
  {},
  { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] },
);

test.each<[string, string, KubeObject, KubeObject, string | null]>([
  [
    'with a sidecar, whose test container exited with 0,',
    'passed',
    buildJob(),
    buildPodWithSidecar(buildTerminatedState(0)),
    null,
  ],
  [
    'with a sidecar, whose test container failed,',
    'failed',
    buildJob(),
    buildPodWithSidecar(buildTerminatedState(3)),
    'failed: container test exited with code 3',
  ],
  [
    'with a sidecar, whose test container is running,',
    'started',
    buildJob(),
    buildPodWithSidecar({ running: {} }),
    null,
  ],
  [
    'with a sidecar, whose test container will be restarted,',
    'started',
    buildJob({}, 'OnFailure'),
    buildPodWithSidecar(buildTerminatedState(3)),
    null,
  ],
  [
    'with one of two completions',
    'started',
    buildJob({ completions: 2 }),
    buildPodWithSidecar(buildTerminatedState(0)),
    null,
  ],
  ['that has retries left', 'started', buildJob(), buildPod('Failed', { test: buildTerminatedState(1) }), null],
  [
    'that was OOMKilled',
    'failed',
    buildFailedJob('BackoffLimitExceeded'),
    buildPod('Failed', { test: buildTerminatedState(137, 'OOMKilled') }),
    'failed: container test exited with code 137 (OOMKilled)',
  ],
  [
    'past its deadline',
    'failed',
    buildFailedJob('DeadlineExceeded'),
    buildPodWithSidecar(buildTerminatedState(0)),
    'failed: DeadlineExceeded',
  ],
  ['with an unschedulable pod', 'asked', buildJob(), unschedulablePod, 'Unschedulable'],
  [
    'with an invalid image name',
    'unasked',
    buildJob(),
    buildPod('Pending', { test: { waiting: { reason: 'InvalidImageName' } } }),
    'InvalidImageName',
  ],
])('classifies a check Job %s as `%s`', (_name, state, checkJob, checkPod, why) => {
  expect(getJobOutcome(checkJob, [checkPod])).toEqual({ kind: 'job', state, why });
});
