import { describe, expect, test } from 'vitest';
import { readObjects } from '../../../../../src/base/calls/read-objects.ts';
import { hasErrors } from '../../../../../src/base/findings/finding.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import type { PlannedLatency } from '../../../../../src/base/model/planned-metric.ts';
import { createMailbox } from '../../../../../src/base/util/mailbox.ts';
import {
  buildFallbackSelectorPatch,
  buildReleaseOwnershipPatch,
  buildTakeOwnershipPatch,
  isRollbackDisabled,
} from '../../../../../src/core/rollout/reconciler/fencing.ts';
import { bindMetricQueries } from '../../../../../src/core/rollout/reconciler/sampling.ts';
import { dryRunPlannedWrites, listWrittenFields } from '../../../../../src/preflight/dry-run.ts';
import { checkMissingRoutes, chooseRoute, findNamedRouter } from '../../../../../src/preflight/routes/choose-route.ts';
import { toApiErrorFinding } from '../../../../../src/preflight/rules/cluster/api-errors.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import { COUNTED_ERROR_METRIC, P99_THRESHOLD_METRIC } from '../plan.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  CANARY_SERVICE_REF,
  createUnabortedSignal,
  mockSplitRouter,
  mockWorkload,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
  STABLE_SERVICE_REF,
} from './adapters.ts';

describe('createMailbox', () => {
  test('a mailbox keeps its messages in order until they are taken', async () => {
    const mailbox = createMailbox<number>();
    mailbox.push(1);
    mailbox.push(2);

    expect([await mailbox.next(), await mailbox.next()]).toEqual([1, 2]);
  });

  test('a mailbox hands a message to a waiting reader, and queues the next', async () => {
    const mailbox = createMailbox<number>();
    const waiting = mailbox.next();
    mailbox.push(1);
    mailbox.push(2);

    expect([await waiting, await mailbox.next()]).toEqual([1, 2]);
  });
});

const readRouteWithAnnotations = async (annotations: Readonly<Record<string, string>>) => {
  const cluster = createFakeCluster({ objects: [buildSplitRoute(0, annotations)] });
  const read = await readObjects(cluster, [SPLIT_ROUTE_REF, CANARY_SERVICE_REF], createUnabortedSignal());
  if (read.kind === 'failed') throw new Error(read.what);
  return read.cache;
};

describe('claiming objects with fencing tokens', () => {
  const fencingTokens = [reconcilerFencingGuard.holder, reconcilerFencingGuard.rollbackToken];

  test('adds only the missing fencing token, guarded by uid and resourceVersion', async () => {
    const request = buildTakeOwnershipPatch(
      await readRouteWithAnnotations({
        [reconcilerFencingGuard.rollbackToken.key]: reconcilerFencingGuard.rollbackToken.value,
      }),
      SPLIT_ROUTE_REF,
      fencingTokens,
    );

    expect(request?.body).toEqual([
      { op: 'test', path: '/metadata/uid', value: expect.any(String) },
      { op: 'test', path: '/metadata/resourceVersion', value: expect.any(String) },
      { op: 'add', path: expect.stringContaining('holder'), value: 'token-1' },
    ]);
  });

  test.each<[string, Readonly<Record<string, string>>]>([
    ['the previous run’s token', { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-0' }],
    ['no token', { [reconcilerFencingGuard.rollbackToken.key]: reconcilerFencingGuard.rollbackToken.value }],
  ])('a late claim that was planned against %s does not overwrite a later run’s token', async (_what, before) => {
    const cluster = createFakeCluster({ objects: [buildSplitRoute(0, before)] });
    const read = await readObjects(cluster, [SPLIT_ROUTE_REF], createUnabortedSignal());
    const lateClaim =
      read.kind === 'failed' ? null : buildTakeOwnershipPatch(read.cache, SPLIT_ROUTE_REF, fencingTokens);
    const laterRunAnnotations = { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-2' };
    cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(0, laterRunAnnotations));

    const response =
      lateClaim === null ? null : await cluster.send(lateClaim, { dryRun: false, signal: createUnabortedSignal() });

    expect(response).toMatchObject({ kind: 'conflict' });
    expect(cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations).toEqual(laterRunAnnotations);
  });

  test('takes over another run’s fencing token even if other fields have changed', async () => {
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0, { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-0' })],
    });
    const read = await readObjects(cluster, [SPLIT_ROUTE_REF], createUnabortedSignal());
    const request = read.kind === 'failed' ? null : buildTakeOwnershipPatch(read.cache, SPLIT_ROUTE_REF, fencingTokens);
    cluster.put(
      SPLIT_ROUTE_REF,
      buildSplitRoute(5, { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-0' }),
    );

    const response =
      request === null ? null : await cluster.send(request, { dryRun: false, signal: createUnabortedSignal() });

    expect(response).toMatchObject({ kind: 'ok' });
    expect(cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations).toEqual(OWN_FENCING_ANNOTATIONS);
  });

  test('sends no claim for an object that is already claimed or does not exist', async () => {
    const cache = await readRouteWithAnnotations(OWN_FENCING_ANNOTATIONS);

    expect([
      buildTakeOwnershipPatch(cache, SPLIT_ROUTE_REF, fencingTokens),
      buildTakeOwnershipPatch(cache, CANARY_SERVICE_REF, fencingTokens),
    ]).toEqual([null, null]);
  });

  test('removes only its own fencing tokens', async () => {
    const cache = await readRouteWithAnnotations({
      ...OWN_FENCING_ANNOTATIONS,
      [reconcilerFencingGuard.rollbackToken.key]: 'r2',
    });

    expect(buildReleaseOwnershipPatch(cache, SPLIT_ROUTE_REF, reconcilerFencingGuard)?.body).toHaveLength(2);
  });

  test('removes no fencing token from an object that another run has taken over', async () => {
    const cache = await readRouteWithAnnotations({
      ...OWN_FENCING_ANNOTATIONS,
      [reconcilerFencingGuard.holder.key]: 'another run',
    });

    expect(buildReleaseOwnershipPatch(cache, SPLIT_ROUTE_REF, reconcilerFencingGuard)).toBeNull();
  });

  test.each([
    ['is open with this rollout’s token', buildSplitRoute(5), false],
    ['is closed without the token', buildSplitRoute(5, {}), true],
    [
      'is closed with another rollout’s token',
      buildSplitRoute(5, { [reconcilerFencingGuard.rollbackToken.key]: 'r2' }),
      true,
    ],
    ['is not closed if the route has not been read', null, false],
  ])('reports that the rollback path %s', (_, object, isDisabled) => {
    expect(isRollbackDisabled(object, reconcilerFencingGuard)).toBe(isDisabled);
  });

  test('builds no last-resort patch without both Services', async () => {
    expect(
      buildFallbackSelectorPatch(
        await readRouteWithAnnotations(OWN_FENCING_ANNOTATIONS),
        buildSplitRoutePlan().target,
        reconcilerFencingGuard,
      ),
    ).toBeNull();
  });
});

describe('reading objects into the cache', () => {
  test('caches a missing object as null, and does not fail on a kind that is not served', async () => {
    const list = {
      apiVersion: 'example.com/v1',
      kind: 'Split',
      plural: 'splits',
      namespace: 'shop',
      labelSelector: '',
    };
    const read = await readObjects(
      createFakeCluster({ absent: [list] }),
      [SPLIT_ROUTE_REF, list],
      createUnabortedSignal(),
    );

    expect(read).toMatchObject({ kind: 'read', cache: { objects: new Map([[expect.any(String), null]]) } });
  });

  test('fails the whole read if one object cannot be read', async () => {
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0), buildServiceSelectingApp('checkout', 'checkout')],
    });
    cluster.interfere((_, ref) =>
      ref.kind === 'Service' ? { kind: 'unreachable', message: 'no route to host' } : undefined,
    );

    expect(await readObjects(cluster, [SPLIT_ROUTE_REF, STABLE_SERVICE_REF], createUnabortedSignal())).toMatchObject({
      kind: 'failed',
      what: 'Service shop/checkout',
    });
  });

  test('prefers the newer object when merging caches', async () => {
    const older = await readRouteWithAnnotations(OWN_FENCING_ANNOTATIONS);
    const newer = await readRouteWithAnnotations({});

    const merged = older.merge(new ObjectCache({ objects: newer.objects, lists: new Map() }));

    expect([...merged.objects.values()][0]?.metadata.annotations).toEqual({});
  });
});

describe('bindMetricQueries', () => {
  const cache = new ObjectCache({ objects: new Map(), lists: new Map() });

  test('binds each query to both versions, with a pattern that matches no pod for a version without pods', () => {
    const spec = { ...COUNTED_ERROR_METRIC, requests: 'r{pod=~"{{pods}}"}', failures: 'f{d="{{deployment}}"}' };

    const bound = bindMetricQueries([spec], mockWorkload, cache, buildSplitRoutePlan().target, { windowMs: 1_500 });

    expect(bound).toMatchObject([
      {
        kind: 'counted',
        metric: 'errors',
        version: 'stable',
        requests: 'r{pod=~"checkout-1-.*"}',
        failures: 'f{d="checkout"}',
      },
      {
        kind: 'counted',
        metric: 'errors',
        version: 'canary',
        requests: 'r{pod=~"canary-rollout-none"}',
        failures: 'f{d="checkout-canary"}',
      },
    ]);
  });

  test("keeps the canary's Service out of a pattern for stable's", () => {
    const spec = { ...COUNTED_ERROR_METRIC, requests: 'r{service=~"{{service}}-.*"}' };

    const [stable] = bindMetricQueries([spec], mockWorkload, cache, buildSplitRoutePlan().target, { windowMs: 0 });

    expect(stable).toMatchObject({ requests: expect.stringContaining('service!~"checkout-canary-.*"') });
  });

  test("uses a metric's separate canary selectors if it has them", () => {
    const canarySelectors = { requests: 'r{canary="{{service}}"}', failures: 'f{canary="{{service}}"}' };
    const counted = { ...COUNTED_ERROR_METRIC, requests: 'r{service="{{service}}"}', failures: 'f', canarySelectors };
    const histograms = { histogram: 'h', canaryHistogram: 'h{canary="{{service}}"}' };
    const latency: PlannedLatency = { ...COUNTED_ERROR_METRIC, ...histograms, kind: 'latency', bound: null, unit: 's' };

    expect(
      bindMetricQueries([counted, latency], mockWorkload, cache, buildSplitRoutePlan().target, { windowMs: 0 }),
    ).toMatchObject([
      { version: 'stable', requests: 'r{service="checkout"}', failures: 'f' },
      { version: 'canary', requests: 'r{canary="checkout-canary"}', failures: 'f{canary="checkout-canary"}' },
      { version: 'stable', histogram: 'h' },
      { version: 'canary', histogram: 'h{canary="checkout-canary"}' },
    ]);
  });

  test.each([
    [0, '1s'],
    [1_001, '2s'],
    [60_000, '60s'],
  ])('renders a `{{window}}` of %i ms as %s', (windowMs, window) => {
    const spec = { ...P99_THRESHOLD_METRIC, query: '{{window}}' };

    const [query] = bindMetricQueries([spec], mockWorkload, cache, buildSplitRoutePlan().target, {
      windowMs,
      versions: ['stable'],
    });

    expect(query).toMatchObject({ version: 'stable', query: window });
  });
});

describe('chooseRoute', () => {
  const service = { namespace: 'shop', name: 'checkout' };
  const choose = (
    names: readonly string[],
    choice: Parameters<typeof chooseRoute>[2] = null,
    targetService = service,
  ) => {
    const objects = names.map((name) => ({ ...buildSplitRoute(0), metadata: { name, namespace: 'shop' } }));
    return chooseRoute(
      createFakeCluster({ objects }),
      { routers: [mockSplitRouter], unsupportedRouters: [] },
      choice,
      targetService,
      createUnabortedSignal(),
    );
  };

  test('finds the only route to the Service', async () => {
    expect(await choose(['checkout'])).toMatchObject({ ok: true, value: { routes: [{ name: 'checkout' }] } });
  });

  test('rejects several matching routes as ambiguous, and lists what to write in `route`', async () => {
    const chosen = await choose(['checkout', 'internal']);

    expect(chosen).toMatchObject({ ok: false, problem: { code: 'ambiguous-route' } });
    expect(chosen.ok ? null : chosen.problem.snippet?.text).toContain('  split/internal');
  });

  test('reports `route-not-found` if no route points to the Service', async () => {
    expect(await choose([])).toMatchObject({ ok: false, problem: { code: 'route-not-found' } });
  });

  test('uses the routes that `route` names', async () => {
    const routes = [{ kind: 'split', name: 'a' }];

    expect(await choose([], { kind: 'objects', routes })).toMatchObject({
      ok: true,
      value: { routes: [{ name: 'a' }] },
    });
  });

  test('rejects a `route` that mixes in an unsupported kind', async () => {
    const routes = [
      { kind: 'split', name: 'a' },
      { kind: 'ingress', name: 'b' },
    ];

    expect(await choose([], { kind: 'objects', routes })).toMatchObject({
      ok: false,
      problem: { code: 'route-unsupported' },
    });
  });

  test('finds no router for an unknown kind', () => {
    expect(
      findNamedRouter([mockSplitRouter], { kind: 'objects', routes: [{ kind: 'ingress', name: 'a' }] }),
    ).toBeNull();
  });

  test('reports a missing route, and suggests a similar name', async () => {
    const cluster = createFakeCluster({ objects: [buildSplitRoute(0)] });
    const mistyped = { ...SPLIT_ROUTE_REF, name: 'chekout' };

    expect(await checkMissingRoutes(cluster, [mistyped], () => false, createUnabortedSignal())).toMatchObject([
      {
        rule: 'route-missing',
        code: 'route-not-found',
        where: 'Split shop/chekout',
        advice: expect.stringContaining('"checkout"'),
      },
    ]);
    expect(
      await checkMissingRoutes(createFakeCluster(), [SPLIT_ROUTE_REF], () => false, createUnabortedSignal()),
    ).toMatchObject([{ rule: 'route-missing', advice: expect.stringMatching(/namespace.*\bshop\b/) }]);
  });
});

describe('dryRunPlannedWrites', () => {
  const runDryRun = async (cluster: FakeCluster) => {
    const read = await readObjects(
      cluster,
      [SPLIT_ROUTE_REF, STABLE_SERVICE_REF, CANARY_SERVICE_REF],
      createUnabortedSignal(),
    );
    if (read.kind === 'failed') throw new Error(read.what);
    return dryRunPlannedWrites(
      {
        cluster,
        router: mockSplitRouter,
        workload: mockWorkload,
        watchdog: null,
        guard: reconcilerFencingGuard,
        cache: read.cache,
        plan: buildSplitRoutePlan(),
      },
      createUnabortedSignal(),
    );
  };

  test('sends every write as a dry run, and reports a rejection with its causes', async () => {
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')],
    });
    cluster.interfere((verb) =>
      verb === 'create'
        ? { kind: 'invalid', message: 'not valid', causes: [{ field: 'spec.x', message: 'must be set' }] }
        : undefined,
    );

    const findings = await runDryRun(cluster);

    expect(cluster.writes.every((write) => write.dryRun)).toBe(true);
    expect(findings.filter(({ message }) => message === 'not valid (spec.x: must be set)')).toHaveLength(1);
    expect(hasErrors(findings)).toBe(true);
  });

  test('retries a dry run after a conflict', async () => {
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')],
    });
    let conflicts = 1;
    cluster.interfere((verb) => {
      if (verb !== 'patch' || conflicts === 0) return undefined;
      conflicts -= 1;
      return { kind: 'conflict', message: 'the object is not as it was' };
    });

    const findings = await runDryRun(cluster);

    expect(conflicts).toBe(0);
    expect(findings.filter(({ message }) => message.includes('not as it was'))).toEqual([]);
  });

  test('lists the fields that a patch writes, not those that it tests', () => {
    const request = buildRollbackRequest();

    expect(listWrittenFields(request)).toEqual(['spec.weight']);
  });
});

const buildRollbackRequest = () => {
  const planned = mockSplitRouter.planRollback(
    new ObjectCache({
      objects: new Map([['example.com/v1/Split/shop/checkout', buildSplitRoute(5)]]),
      lists: new Map(),
    }),
    buildSplitRoutePlan().target,
    reconcilerFencingGuard,
    null,
  );
  const [request] = planned;
  if (request === undefined) throw new Error('nothing planned');
  return request;
};

test('names the API server’s address if the cluster is unreachable', () => {
  const finding = toApiErrorFinding({ kind: 'unreachable', message: 'no' }, 'x', 'https://cluster.example');

  expect(finding).toMatchObject({ code: 'cluster-unreachable', advice: expect.stringContaining('cluster.example') });
});

test.each(['https://127.0.0.1:6443', 'https://localhost:6443', 'https://0.0.0.0:38471', 'https://[::1]:6443'])(
  'explains that an unreachable API server address is local to the runner: %s',
  (server) => {
    const finding = toApiErrorFinding({ kind: 'unreachable', message: 'connect ECONNREFUSED' }, 'x', server);

    expect(finding.advice).toContain('a local address of this machine');
  },
);

describe('a write that the API server forbids', () => {
  const getForbiddenCode = (message: string) => toApiErrorFinding({ kind: 'forbidden', message }, 'x', 'y').code;

  test.each([
    'pods "checkout-canary-sample" is forbidden: exceeded quota: team, requested: pods=1, used: pods=4, limited: pods=4',
    'pods "checkout-canary-sample" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false',
    'pods "checkout-canary-sample" is forbidden: no PriorityClass with name gold was found',
    'pods "checkout-canary-sample" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
    'admission webhook "images.example.com" denied the request: not signed',
  ])('reports an admission denial as `refused-by-cluster`, not as an RBAC error: %s', (message) => {
    expect(getForbiddenCode(message)).toBe('refused-by-cluster');
  });

  test('reports a missing RBAC permission as `forbidden`', () => {
    expect(
      getForbiddenCode(
        'pods is forbidden: User "ci" cannot create resource "pods" in API group "" in the namespace "shop"',
      ),
    ).toBe('forbidden');
  });
});
