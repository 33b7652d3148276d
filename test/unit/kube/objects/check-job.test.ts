import { expect, test } from 'vitest';
import { buildCheckJobCreateRequest, buildCheckJobRef } from '../../../../src/kube/objects/check-job.ts';
import { getJobOutcome } from '../../../../src/kube/objects/job-outcome.ts';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { Target } from '../../../../src/model/plan.ts';
import type { Json } from '../../../../src/util/units.ts';

const target = { namespace: 'shop', deployment: 'checkout', rolloutId: 'r1', annotations: {} } as Target;

const specOf = (spec: Json, values = {}): unknown => {
  const check = { file: 'k8s/a.yaml', withinMs: 60_000, at: 'start', manifest: { spec } } as const;
  return (buildCheckJobCreateRequest(check, { target, step: 0, values, stateUid: 'u' }).body as { spec: unknown }).spec;
};

test('a Job that was exported from a cluster is tried once, ends by itself and stays until it is read', () => {
  const labels = { 'controller-uid': 'x', 'batch.kubernetes.io/job-name': 'old', team: 'a' };

  expect(specOf({ ttlSecondsAfterFinished: 0, selector: {}, template: { metadata: { labels } } })).toEqual({
    backoffLimit: 0,
    activeDeadlineSeconds: 120,
    template: { metadata: { labels: { team: 'a' }, annotations: {} }, spec: { restartPolicy: 'Never' } },
  });
});

test('its own tries and a shorter deadline are kept, and a value stays within its text', () => {
  const own = { backoffLimit: 2, activeDeadlineSeconds: 30 };

  expect(specOf({ ...own, a: '{{preview}}' }, { preview: '", "b": "$&' })).toMatchObject({ ...own, a: '", "b": "$&' });
});

test('each file and step has a name of its own that can be a label, however long the Deployment is called', () => {
  const long = { ...target, deployment: 'a.b'.repeat(60) };
  const names = ['a/a', 'a/b'].flatMap((file) => [-1, 0].map((step) => buildCheckJobRef(long, file, step).name));

  expect(new Set(names.filter((name) => /^[a-z0-9-]{1,63}$/.test(name))).size).toBe(4);
});

const object = (spec: object, status: object): KubeObject => ({
  apiVersion: '',
  kind: '',
  metadata: { name: 'a' },
  spec,
  status,
});
const job = (spec = {}, restartPolicy = 'Never', ...conditions: object[]): KubeObject =>
  object({ ...spec, template: { spec: { restartPolicy, containers: [{ name: 'test' }] } } }, { conditions });
const pod = (phase: string, states: Record<string, object>): KubeObject => {
  const containers = Object.entries(states).map(([name, state]) => ({ name, state }));
  return object({ containers }, { phase, containerStatuses: containers });
};
const exit = (exitCode: number, reason = 'Error') => ({
  terminated: { exitCode, reason, message: 'the end of its log' },
});
const meshed = (state: object): KubeObject => pod('Running', { proxy: { running: {} }, test: state });
const failed = (reason: string): KubeObject => job({}, 'Never', { type: 'Failed', status: 'True', reason });
const unplaced = object({}, { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] });

test.each<[string, string, KubeObject, KubeObject, string | null]>([
  ['beside a proxy whose test ended well', 'passed', job(), meshed(exit(0)), null],
  ['beside a proxy whose test failed', 'failed', job(), meshed(exit(3)), 'failed: container test exited with code 3'],
  ['beside a proxy whose test runs', 'started', job(), meshed({ running: {} }), null],
  ['beside a proxy whose test is restarted', 'started', job({}, 'OnFailure'), meshed(exit(3)), null],
  ['of which one of two pods is done', 'started', job({ completions: 2 }), meshed(exit(0)), null],
  ['that may try again', 'started', job(), pod('Failed', { test: exit(1) }), null],
  [
    'without memory',
    'failed',
    failed('BackoffLimitExceeded'),
    pod('Failed', { test: exit(137, 'OOMKilled') }),
    'failed: container test exited with code 137 (OOMKilled)',
  ],
  ['past its own deadline', 'failed', failed('DeadlineExceeded'), meshed(exit(0)), 'failed: DeadlineExceeded'],
  ['without a node', 'asked', job(), unplaced, 'Unschedulable'],
  [
    'whose image has no valid name',
    'unasked',
    job(),
    pod('Pending', { test: { waiting: { reason: 'InvalidImageName' } } }),
    'InvalidImageName',
  ],
])('a Job %s is %s', (_name, state, given, its, why) => {
  expect(getJobOutcome(given, [its])).toEqual({ kind: 'job', state, why });
});
