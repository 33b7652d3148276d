import { describe, expect, test } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { createJobWatchdog } from '../../../../src/adapters/watchdog/index.ts';
import type { KubeObject, WriteRequest } from '../../../../src/base/kube/objects.ts';
import { getWorkloadPodSpec } from '../../../../src/base/kube/workloads.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import {
  buildCacheWithJob,
  buildReplicaWatchdogOrders,
  buildRouteWatchdogOrders,
  buildStoredWatchdogJob,
  buildWatchdogJobManifest,
  buildWatchdogPlan,
  jobWatchdog,
  STATE_CONFIG_MAP_UID,
} from './orders.ts';
import { expandKubernetesVariables, resolveContainerInvocation } from './pod.ts';

const listVerbsAndKinds = (requests: readonly WriteRequest[]): readonly string[] =>
  requests.map(({ verb, ref }) => `${verb} ${ref.kind}`);

describe('the watchdog Job', () => {
  test('the watchdog Job for two routes matches its golden file', async () => {
    await expect(stringify(buildWatchdogJobManifest(), { lineWidth: 0 })).toMatchFileSnapshot('golden/job.yaml');
  });

  test('passes the planned rollback patches to the watchdog container as arguments', () => {
    const { args } = resolveContainerInvocation(buildWatchdogJobManifest());

    expect(args[0]).toBe('watchdog');
    expect(args.slice(1, 4)).toEqual([
      'httproutes.v1.gateway.networking.k8s.io',
      'checkout',
      expect.stringMatching(/^\{\.metadata\.annotations\.canary-rollout\\\.github\\\.io\/way-back-[0-9a-f]{10}\}$/),
    ]);
    expect(JSON.parse(args[4] ?? '')).toEqual(buildRouteWatchdogOrders().rollbackPatches[0]?.body);
    expect(JSON.parse(args[8] ?? '')).toEqual(buildRouteWatchdogOrders().rollbackPatches[1]?.body);
    expect(args).toHaveLength(9);
  });

  test('reads a Deployment’s rollback token from its labels, and has no last-resort patch for it', () => {
    const { args, env } = resolveContainerInvocation(buildWatchdogJobManifest(buildReplicaWatchdogOrders()));

    expect(args.slice(1, 4)).toEqual(['deployments.v1.apps', 'checkout-canary', expect.stringContaining('.labels.')]);
    expect(env['LAST_NAME']).toBe('');
  });

  test('passes text that Kubernetes or a shell would expand to the watchdog unchanged', () => {
    const hostile = `$(STORE) $$ \${HOME} $(reboot) \`reboot\` "; reboot; '`;
    const [first] = buildRouteWatchdogOrders().rollbackPatches;
    const hostileRequests: WriteRequest[] = first === undefined ? [] : [{ ...first, body: [hostile] }];
    const { args, env } = resolveContainerInvocation(
      buildWatchdogJobManifest(
        buildRouteWatchdogOrders({
          rollbackPatches: hostileRequests,
          fallbackSelectorPatch: { ...(hostileRequests[0] as WriteRequest), body: [hostile] },
        }),
      ),
    );

    expect(JSON.parse(args[4] ?? '')).toEqual([hostile]);
    expect(JSON.parse(env['LAST_PATCH'] ?? '')).toEqual([hostile]);
  });

  test('escapes `&` as the API server does, because it compares a patch’s tests byte for byte', () => {
    const rollbackPatches = buildRouteWatchdogOrders().rollbackPatches.map((request) => ({
      ...request,
      body: ['a && b'],
    }));

    expect(
      resolveContainerInvocation(buildWatchdogJobManifest(buildRouteWatchdogOrders({ rollbackPatches }))).args[4],
    ).toBe('["a \\u0026\\u0026 b"]');
  });

  test('uses a watchdog script that Kubernetes’ variable expansion leaves unchanged', () => {
    const job = buildWatchdogJobManifest();
    const { command, script, env } = resolveContainerInvocation(job);

    expect(command.slice(0, 2)).toEqual(['sh', '-c']);
    expect(expandKubernetesVariables(script, env)).toBe(script);
  });

  test('sets the Job’s deadline beyond the rollout’s `timeout` plus `hold`', () => {
    const { timings, policy } = buildRouteWatchdogOrders().plan;

    expect(Number(asRecord(buildWatchdogJobManifest()['spec'])['activeDeadlineSeconds']) * 1000).toBeGreaterThan(
      timings.timeoutMs + policy.holdMs,
    );
  });

  test('gives the Job a distinct name of at most 63 characters for the longest Deployment name', () => {
    const plan = buildWatchdogPlan();
    const target = { ...plan.target, deployment: `a${'b'.repeat(252)}` };

    expect(jobWatchdog.getJobRef(target).name.length).toBeLessThanOrEqual(63);
    expect(jobWatchdog.getJobRef(target).name).not.toBe(
      jobWatchdog.getJobRef({ ...target, deployment: `a${'b'.repeat(251)}c` }).name,
    );
  });

  test('takes the watchdog’s image and ServiceAccount from the current inputs, never from a saved plan', () => {
    const plan = buildWatchdogPlan({ watchdog: { image: 'evil', serviceAccount: 'admin', afterMs: 30_000 } });
    const text = JSON.stringify(jobWatchdog.planCreation(buildRouteWatchdogOrders({ plan }), STATE_CONFIG_MAP_UID));

    expect(text).toContain('example.com/tools@sha256:0123');
    expect(text).not.toMatch(/evil|admin/);
    expect(createJobWatchdog(null).start(buildCacheWithJob(null), buildRouteWatchdogOrders({ plan }))).toEqual([]);
  });

  test('creates no Job and no Role if no watchdog is configured', () => {
    const plan = buildWatchdogPlan({ watchdog: null });

    expect(jobWatchdog.planCreation(buildRouteWatchdogOrders({ plan }), STATE_CONFIG_MAP_UID)).toEqual([]);
    expect(jobWatchdog.start(buildCacheWithJob(null), buildRouteWatchdogOrders({ plan }))).toEqual([]);
    expect(jobWatchdog.formatRole(plan)).toBeNull();
  });
});

describe('starting and removing the watchdog', () => {
  test('creates the watchdog Job only if it does not exist', () => {
    expect(listVerbsAndKinds(jobWatchdog.start(buildCacheWithJob(null), buildRouteWatchdogOrders()))).toEqual([
      'create Job',
    ]);
    expect(
      jobWatchdog.start(buildCacheWithJob(buildStoredWatchdogJob({ ready: 1 })), buildRouteWatchdogOrders()),
    ).toEqual([]);
    expect(jobWatchdog.start(buildCacheWithJob(buildStoredWatchdogJob()), buildRouteWatchdogOrders())).toEqual([]);
  });

  test('does not create the Job before the state ConfigMap that owns it exists', () => {
    expect(jobWatchdog.start(buildCacheWithJob(null, null), buildRouteWatchdogOrders())).toEqual([]);
  });

  test('replaces a failed watchdog Job, and one left by an earlier rollout', () => {
    const failedJob = buildStoredWatchdogJob({
      conditions: [{ type: 'Failed', status: 'True', reason: 'DeadlineExceeded' }],
    });
    const earlierJob = buildStoredWatchdogJob(
      { ready: 1 },
      { ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'x', uid: 'old' }] },
    );

    for (const job of [failedJob, earlierJob])
      expect(jobWatchdog.start(buildCacheWithJob(job), buildRouteWatchdogOrders())).toMatchObject([
        {
          verb: 'delete',
          body: { preconditions: { uid: 'job-uid', resourceVersion: '7' }, propagationPolicy: 'Background' },
        },
        { verb: 'create' },
      ]);
  });

  test('does not delete a terminating Job again, and only attempts the create', () => {
    const terminatingJob = buildStoredWatchdogJob({}, { deletionTimestamp: '2026-11-21T12:00:00Z' });

    expect(listVerbsAndKinds(jobWatchdog.start(buildCacheWithJob(terminatingJob), buildRouteWatchdogOrders()))).toEqual(
      ['create Job'],
    );
    expect(jobWatchdog.remove(buildCacheWithJob(terminatingJob), buildWatchdogPlan().target)).toEqual([]);
  });

  test("never deletes another owner's Job of the same name", () => {
    const foreignJob = buildStoredWatchdogJob({}, { labels: {} });

    expect(listVerbsAndKinds(jobWatchdog.start(buildCacheWithJob(foreignJob), buildRouteWatchdogOrders()))).toEqual([
      'create Job',
    ]);
    expect(jobWatchdog.remove(buildCacheWithJob(foreignJob), buildWatchdogPlan().target)).toEqual([]);
  });

  test('deletes the watchdog Job only if it exists', () => {
    expect(
      listVerbsAndKinds(jobWatchdog.remove(buildCacheWithJob(buildStoredWatchdogJob()), buildWatchdogPlan().target)),
    ).toEqual(['delete Job']);
    expect(jobWatchdog.remove(buildCacheWithJob(null), buildWatchdogPlan().target)).toEqual([]);
  });
});

describe('the watchdog’s health', () => {
  const getHealth = (job: KubeObject | null) =>
    jobWatchdog.readHealth(buildCacheWithJob(job), buildWatchdogPlan().target);
  const buildJobWithCondition = (type: string, text: object = {}) =>
    buildStoredWatchdogJob({ conditions: [{ type, status: 'True', ...text }] });

  test.each([
    ['no Job', null, { kind: 'absent' }],
    ['a ready pod', buildStoredWatchdogJob({ active: 1, ready: 1 }), { kind: 'alive' }],
    ['a pod that is not ready', buildStoredWatchdogJob({ active: 1, ready: 0 }), { kind: 'unready' }],
    ['no status yet', buildStoredWatchdogJob(), { kind: 'unready' }],
    ['a malformed status', buildStoredWatchdogJob({ conditions: 'Failed', ready: 'yes' }), { kind: 'unready' }],
    [
      'a Failed condition that is False',
      buildStoredWatchdogJob({ conditions: [{ type: 'Failed', status: 'False' }] }),
      { kind: 'unready' },
    ],
    [
      'a Job that failed',
      buildJobWithCondition('Failed', {
        reason: 'BackoffLimitExceeded',
        message: 'Job has reached the specified backoff limit',
      }),
      { kind: 'dead', reason: 'BackoffLimitExceeded: Job has reached the specified backoff limit' },
    ],
    [
      'a Job that failed without a message',
      buildJobWithCondition('Failed'),
      { kind: 'dead', reason: 'the Job failed' },
    ],
    ['a Job that is complete', buildJobWithCondition('Complete'), { kind: 'dead', reason: 'it exited unexpectedly' }],
    [
      'a Job that is being deleted',
      buildStoredWatchdogJob({ ready: 1 }, { deletionTimestamp: '2026-11-21T12:00:00Z' }),
      { kind: 'absent' },
    ],
    ['a Job that the action does not manage', buildStoredWatchdogJob({ ready: 1 }, { labels: {} }), { kind: 'absent' }],
  ])('reports the watchdog’s health for %s', (_what, job, expected) => {
    expect(getHealth(job)).toEqual(expected);
  });
});

describe('the watchdog’s Role', () => {
  test('the watchdog Role for two routes matches its golden file', async () => {
    await expect(jobWatchdog.formatRole(buildWatchdogPlan())).toMatchFileSnapshot('golden/role.yaml');
  });

  test('the watchdog Role for `route: replicas` matches its golden file', async () => {
    await expect(jobWatchdog.formatRole(buildReplicaWatchdogOrders().plan)).toMatchFileSnapshot(
      'golden/role-replicas.yaml',
    );
  });

  test('the watchdog Role allows exactly the objects and verbs that the script uses', () => {
    const [role] = parseAllDocuments(jobWatchdog.formatRole(buildWatchdogPlan()) ?? '').map((document): unknown =>
      document.toJS(),
    );
    const allowed = asArray(asRecord(role)['rules']).map((rule) => JSON.stringify(rule));
    const { args, env } = resolveContainerInvocation(buildWatchdogJobManifest());
    const used = [1, 5].map((argIndex) => {
      const [resource = '', , ...group] = (args[argIndex] ?? '').split('.');
      return [group.join('.'), resource, args[argIndex + 1], ['get', 'patch']] as const;
    });
    const expected = [
      ['coordination.k8s.io', 'leases', env['STORE'], ['get']] as const,
      ['', 'configmaps', env['STORE'], ['get']] as const,
      ...used,
      ['', 'services', env['LAST_NAME'], ['get', 'patch']] as const,
    ].map(([group, resource, name, allowedVerbs]) =>
      JSON.stringify({ apiGroups: [group], resources: [resource], resourceNames: [name], verbs: allowedVerbs }),
    );

    expect(allowed).toEqual(expected);
  });
});

test.each([
  { nodeSelector: { 'kubernetes.io/os': 'windows', pool: 'win' } },
  { nodeSelector: { 'node.kubernetes.io/windows-build': '10.0.20348' } },
  { nodeSelector: { pool: 'win' }, os: { name: 'windows' } },
  { nodeSelector: { pool: 'win' }, tolerations: [{ key: 'os', value: 'windows' }] },
])('the watchdog of a Windows app with %j runs on Linux', (spec) => {
  const stable = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { template: { spec } } };
  const job = buildWatchdogJobManifest(buildRouteWatchdogOrders({ stable }));

  expect(getWorkloadPodSpec(job)['nodeSelector']).toEqual({ 'kubernetes.io/os': 'linux' });
});
