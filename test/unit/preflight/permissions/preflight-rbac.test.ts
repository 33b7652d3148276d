import { describe, expect, test } from 'vitest';
import type { RouteChoice } from '../../../../src/base/model/spec.ts';
import type { AccessReviewRequest } from '../../../../src/base/ports/cluster.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import { runPreflight } from '../../../../src/preflight/preflight.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { buildServiceSelectingApp, buildSplitRoute, mockSplitRouter } from '../../core/rollout/reconciler/adapters.ts';
import { buildSiblingSplitRoute, mockSiblingRouter } from '../../core/rollout/reconciler/sibling-router.ts';
import { buildPreflightInput } from '../input.ts';

const buildPermission = (group: string, resource: string, verbs: readonly string[]) => ({
  group,
  resource,
  verbs,
  why: 'split',
});

const splitRouter: TrafficRouter = {
  ...mockSiblingRouter,
  permissions: [
    buildPermission('example.com', 'splits', ['get', 'patch', 'create', 'delete']),
    buildPermission('example.com', 'splits', ['list']),
  ],
};
const otherRouter: TrafficRouter = {
  ...mockSplitRouter,
  name: 'other',
  kinds: [{ apiVersion: 'other.example/v1', kind: 'Other', plural: 'others', aliases: ['other'], versions: ['v1'] }],
  permissions: [buildPermission('other.example', 'others', ['get', 'list', 'patch'])],
  selectRoutes: () => [],
};

/** Runs the pre-flight checks with credentials that lack one permission, such as `splits patch`. */
const runPreflightWithRbac = async (
  deniedPermission: string | null,
  route: RouteChoice | null = null,
  hasExistingCopy = false,
) => {
  const reviews: AccessReviewRequest[] = [];
  const cluster = createFakeCluster({
    objects: [
      buildSplitRoute(0, {}),
      buildServiceSelectingApp('checkout', 'checkout'),
      ...(hasExistingCopy ? [buildSiblingSplitRoute(0, {})] : []),
    ],
    allowed: (review) => {
      reviews.push(review);
      return `${review.resource} ${review.verb}` !== deniedPermission;
    },
  });
  const spec = buildTestSpec({
    route,
    steps: [{ weight: 500, intervalMs: 60_000, needsApproval: false }],
    timeoutMs: 3_600_000,
  });
  const routers = [{ ...splitRouter, selectRoutes: () => [{ ...SPLIT_REF }] }, otherRouter];
  const result = await runPreflight(buildPreflightInput(cluster, { spec, routers }));
  return { result, asked: reviews.map(({ resource, verb }) => `${resource} ${verb}`), cluster };
};

const SPLIT_REF = {
  apiVersion: 'example.com/v1',
  kind: 'Split',
  plural: 'splits',
  namespace: 'shop',
  name: 'checkout',
};
const NAMED_ROUTE: RouteChoice = { kind: 'objects', routes: [{ kind: 'split', name: 'checkout' }] };

const listErrorFindings = ({ result }: Awaited<ReturnType<typeof runPreflightWithRbac>>) =>
  result.kind === 'unchanged' ? [] : result.findings.filter(({ severity }) => severity === 'error');

describe('RBAC permissions on routes', () => {
  test('checks only the permissions of the router whose route was detected', async () => {
    const detected = await runPreflightWithRbac(null);

    expect(detected.result.kind).toBe('ready');
    expect(detected.asked).toEqual(expect.arrayContaining(['splits patch', 'splits create', 'splits delete']));
    expect(detected.asked.filter((permission) => permission.startsWith('others'))).toEqual([]);
  });

  test('rejects a release that lacks a route permission, and suggests a Role with only that one', async () => {
    const [finding, ...more] = listErrorFindings(await runPreflightWithRbac('splits create'));

    expect(more).toEqual([]);
    expect(finding).toMatchObject({ rule: 'rbac-missing', message: expect.stringContaining('splits: create') });
    expect(finding?.snippet?.text).toContain('resources: ["splits"], verbs: [create]');
    expect(finding?.snippet?.text).not.toContain('leases');
  });

  test('reports a missing permission on a named route, and does not ask for `list`', async () => {
    const named = await runPreflightWithRbac('splits patch', NAMED_ROUTE);

    expect(listErrorFindings(named)).toMatchObject([{ code: 'forbidden' }]);
    expect(named.asked).not.toContain('splits list');
  });

  test("includes the route's permissions in the plan's Role", async () => {
    const { result } = await runPreflightWithRbac(null);

    expect(result.kind === 'ready' ? result.permissions.map(({ resource }) => resource) : []).toContain('splits');
  });
});

test("lists the router's new objects in the plan, and rejects the release if one already exists", async () => {
  const { result } = await runPreflightWithRbac(null);
  const taken = await runPreflightWithRbac(null, null, true);

  expect(result.kind === 'ready' ? result.plan.target.routerObjects : []).toMatchObject([{ name: 'checkout-canary' }]);
  expect(listErrorFindings(taken)).toMatchObject([
    { rule: 'route-object-exists', code: 'object-exists', where: 'Split shop/checkout-canary' },
  ]);
  expect(taken.cluster.writes.filter(({ dryRun }) => !dryRun)).toEqual([]);
});
