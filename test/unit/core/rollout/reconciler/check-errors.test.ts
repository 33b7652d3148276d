import { describe, expect, test } from 'vitest';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import type { Cluster } from '../../../../../src/base/ports/cluster.ts';
import { pollJobCheck } from '../../../../../src/core/rollout/reconciler/jobs.ts';
import { listContainersForLogs } from '../../../../../src/core/rollout/reconciler/read-logs.ts';
import { runSmokeTests } from '../../../../../src/core/rollout/reconciler/smoke.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';
import { buildOwnedPod } from '../../workloads/deployment/world.ts';
import { mockWorkload } from './adapters.ts';

const { signal } = new AbortController();
const ROLLOUT = buildTestRollout();
const CONTAINERS = [{ name: 'proxy' }, { name: 'app', ports: [{ name: 'http', containerPort: 8080 }] }];
const POD = { ...buildOwnedPod(null, 'a'), spec: { containers: CONTAINERS } };

const succeedWith = (value: unknown) => async () => ({ kind: 'ok', value });
const failWith =
  (kind: string, message = '') =>
  async () => ({ kind, message });
const buildContext = (calls: object) => ({
  cluster: {
    read: succeedWith({ metadata: { name: 'a', uid: 'a' } }),
    list: succeedWith([POD]),
    ...calls,
  } as unknown as Cluster,
  clock: createFakeClock(),
  workload: mockWorkload,
});

describe('a Job check', () => {
  const RETRY = { kind: 'unasked', final: false };
  const GIVE_UP = { kind: 'unasked', final: true };
  const CANCELLED = { kind: 'cancelled' };

  test.each([
    ['is retried if the API server is down', false, { read: failWith('unreachable') }, RETRY],
    ['is retried if a quota is full', false, { read: failWith('forbidden', 'exceeded quota: jobs') }, RETRY],
    ['is retried if its pods cannot be listed', false, { list: failWith('throttled') }, RETRY],
    ['gives up without permission', false, { read: failWith('forbidden') }, GIVE_UP],
    ['gives up on an invalid request', false, { read: failWith('invalid') }, GIVE_UP],
    ['is cancelled if its Job is gone', true, { read: failWith('missing') }, CANCELLED],
    ['is cancelled if its Job is deleted meanwhile', true, { send: failWith('missing') }, CANCELLED],
    ['is not cancelled if its Job cannot be read', true, { read: failWith('unreachable') }, RETRY],
    ['is not cancelled if its Job cannot be deleted', true, { send: failWith('conflict') }, RETRY],
  ])('%s', async (_, cancels, calls, expected) => {
    const effect = { kind: 'workflow', file: 'job.yaml', step: 0, cancels } as Parameters<typeof pollJobCheck>[2];

    expect(await pollJobCheck(buildContext(calls), ROLLOUT, effect)).toMatchObject(expected);
  });
});

describe('a smoke test', () => {
  const CHECK = {
    path: '/',
    port: 'http',
    scheme: 'http',
    timeoutMs: 5_000,
    expectedStatus: null,
    expectedBodyText: null,
  } as const;
  const PASSED = { kind: 'passed' };
  const FAILED = { kind: 'failed' };
  const SILENT = { podProxy: failWith('unreachable') };
  const UNAUTHORISED = { podProxy: failWith('unauthorised') };
  const UNSENT = { kind: 'unasked', code: 'cluster-unreachable' };
  const respondWith = (status: number) => ({ podProxy: succeedWith({ status, body: '' }) });

  test.each([
    ['passes on status 399', {}, respondWith(399), PASSED],
    ['fails on status 400', {}, respondWith(400), FAILED],
    ['fails on status 200 if it expects 204', { expectedStatus: 204 }, respondWith(200), FAILED],
    ["passes on the pod's 401 if it expects that", { expectedStatus: 401 }, UNAUTHORISED, PASSED],
    [
      "ignores the API server's 401",
      { expectedStatus: 401 },
      { ...UNAUTHORISED, read: failWith('unauthorised') },
      UNSENT,
    ],
    ['fails if no port has its name', { port: 'admin' }, respondWith(200), FAILED],
    ['fails if only the pod is silent', {}, SILENT, FAILED],
    ['fails if the pod is silent and the API server returns 404', {}, { ...SILENT, read: failWith('missing') }, FAILED],
    ['has no verdict if the API server is silent too', {}, { ...SILENT, read: failWith('unreachable') }, UNSENT],
    ['has no verdict without permission', {}, { podProxy: failWith('forbidden') }, { ...UNSENT, code: 'forbidden' }],
  ])('%s', async (_, changes, calls, expected) => {
    const plan = { target: ROLLOUT.plan.target, smokeTests: [{ ...CHECK, ...changes }] };
    const cache = new ObjectCache({ objects: new Map(), lists: new Map() });

    expect(await runSmokeTests(buildContext(calls), plan, 'canary', cache, signal)).toMatchObject(expected);
  });
});

test.each([
  ['app', 'app'],
  ['misspelt', 'proxy'],
])('with no released image and the default container %s, the log of %s is read', (name, expected) => {
  const metadata = { name: 'a', annotations: { 'kubectl.kubernetes.io/default-container': name } };

  expect(listContainersForLogs({ ...POD, metadata }, { images: [] })).toEqual([expected]);
});
