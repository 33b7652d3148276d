import { describe, expect, test } from 'vitest';
import type { RouteChoice } from '../../../src/model/spec.ts';
import type { AccessReviewRequest } from '../../../src/ports/cluster.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aRoute, aService, router } from '../rollout/reconciler/adapters.ts';
import { aMade, making } from '../rollout/reconciler/making.ts';
import { anInput } from './input.ts';

const permission = (group: string, resource: string, verbs: readonly string[]) => ({
  group,
  resource,
  verbs,
  why: 'split',
});

const splitting: TrafficRouter = {
  ...making,
  permissions: [
    permission('example.com', 'splits', ['get', 'patch', 'create', 'delete']),
    permission('example.com', 'splits', ['list']),
  ],
};
const other: TrafficRouter = {
  ...router,
  name: 'other',
  kinds: [{ apiVersion: 'other.example/v1', kind: 'Other', plural: 'others', aliases: ['other'], versions: ['v1'] }],
  permissions: [permission('other.example', 'others', ['get', 'list', 'patch'])],
  candidates: () => [],
};

/** A cluster whose identity lacks a verb on routes, as `splits patch`. */
const checked = async (lacks: string | null, route: RouteChoice | null = null, made = false) => {
  const asked: AccessReviewRequest[] = [];
  const cluster = fakeCluster({
    objects: [aRoute(0, {}), aService('checkout', 'checkout'), ...(made ? [aMade(0, {})] : [])],
    allowed: (question) => {
      asked.push(question);
      return `${question.resource} ${question.verb}` !== lacks;
    },
  });
  const spec = aSpec({ route, steps: [{ weight: 500, intervalMs: 60_000, approval: false }], timeoutMs: 3_600_000 });
  const routers = [{ ...splitting, candidates: () => [{ ...aRef }] }, other];
  const result = await runPreflight(anInput(cluster, { spec, routers }));
  return { result, asked: asked.map(({ resource, verb }) => `${resource} ${verb}`), cluster };
};

const aRef = { apiVersion: 'example.com/v1', kind: 'Split', plural: 'splits', namespace: 'shop', name: 'checkout' };
const NAMED: RouteChoice = { kind: 'objects', routes: [{ kind: 'split', name: 'checkout' }] };

const errors = ({ result }: Awaited<ReturnType<typeof checked>>) =>
  result.kind === 'unchanged' ? [] : result.findings.filter(({ severity }) => severity === 'error');

describe('the rights on routes', () => {
  test('that are asked for are those of the router whose route was found, and of no other', async () => {
    const found = await checked(null);

    expect(found.result.kind).toBe('ready');
    expect(found.asked).toEqual(expect.arrayContaining(['splits patch', 'splits create', 'splits delete']));
    expect(found.asked.filter((one) => one.startsWith('others'))).toEqual([]);
  });

  test('that are missing refuse the release, with a Role that has these alone', async () => {
    const [finding, ...more] = errors(await checked('splits create'));

    expect(more).toEqual([]);
    expect(finding).toMatchObject({ rule: 'rbac-missing', message: expect.stringContaining('splits: create') });
    expect(finding?.advice).toContain('resources: ["splits"], verbs: [create]');
    expect(finding?.advice).not.toContain('leases');
  });

  test('are asked for before anything is read where the route is named, and nobody has to list then', async () => {
    const named = await checked('splits patch', NAMED);

    expect(errors(named)).toMatchObject([{ code: 'forbidden' }]);
    expect(named.asked).not.toContain('splits list');
  });

  test('stand in the Role of a plan', async () => {
    const { result } = await checked(null);

    expect(result.kind === 'ready' ? result.permissions.map(({ resource }) => resource) : []).toContain('splits');
  });
});

test('a plan names what the router makes; a name that is taken refuses the release', async () => {
  const { result } = await checked(null);
  const taken = await checked(null, null, true);

  expect(result.kind === 'ready' ? result.plan.target.made : []).toMatchObject([{ name: 'checkout-canary' }]);
  expect(errors(taken)).toMatchObject([{ code: 'object-exists', where: 'Split shop/checkout-canary' }]);
  expect(taken.cluster.writes.filter(({ dryRun }) => !dryRun)).toEqual([]);
});
