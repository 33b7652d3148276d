import { describe, expect, test } from 'vitest';
import { type KubeObject, NODE, POD, RESOURCE_QUOTA } from '../../../../src/kube/objects/objects.ts';
import { capacityCheck } from '../../../../src/rules/workload/capacity.ts';
import { PODS } from '../../rollout/plan.ts';
import { deployment, object, ofRule } from '../../workloads/deployment/world.ts';
import { type Around, findAround, marksOf } from '../around.ts';

/** Stable runs 4 pods of half a core and 256 MiB; the plan adds 4, and 1 while stable is updated. */
const STABLE = deployment({
  replicas: 4,
  podSpec: {
    containers: [{ name: 'app', image: 'app:1', resources: { requests: { cpu: '500m', memory: '256Mi' } } }],
  },
});

const quota = (hard: Record<string, string>, used: Record<string, string>, spec: Record<string, unknown> = {}) =>
  object(RESOURCE_QUOTA, 'team', { spec: { hard, ...spec }, status: { hard, used } });

const found = (others: readonly KubeObject[], around: Around = {}) =>
  findAround(capacityCheck, { stable: STABLE, others, ...around });

describe('a quota', () => {
  test('that the peak exceeds refuses with the numbers, unless it is allowed by name', () => {
    const hard = { pods: '8', 'requests.cpu': '4', memory: '10Gi', 'limits.cpu': '1' };
    const [finding, ...others] = found([quota(hard, { pods: '4', 'requests.cpu': '2', memory: '1Gi' })]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'policy-mismatch', allow: 'ResourceQuota/team' });
    expect(finding).toMatchObject(ofRule('quota-exceeded', 9, 'pods', 5, 4, 8, 'requests.cpu', 2.5, 2, 4));
    expect(finding?.message).not.toMatch(/memory|limits/);
  });

  test('with just enough room is fine', () => {
    const used = { pods: '4', 'requests.cpu': '2', 'requests.memory': '1Gi' };

    expect(found([quota({ pods: '9', 'requests.cpu': '4.5', 'requests.memory': '2304Mi' }, used)])).toEqual([]);
  });

  test('whose controller has not counted stable yet has no more room than without it', () => {
    const late = (hard: Record<string, string>) => found([quota(hard, {})]);

    expect(late({ pods: '8' })[0]).toMatchObject(ofRule('quota-exceeded', 'pods', 5, 4, 8));
    expect(late({ 'requests.cpu': '4' })[0]).toMatchObject(ofRule('quota-exceeded', 'requests.cpu', 2.5, 2, 4));
    expect(late({ pods: '9', 'requests.cpu': '4.5' })).toEqual([]);
  });

  test('counts what admission adds to a pod', () => {
    const admit = (sent: KubeObject) => {
      const spec = sent['spec'] as { containers: readonly unknown[] };
      const proxy = { name: 'proxy', image: 'proxy:1', resources: { requests: { cpu: '100m' } } };
      return { ...sent, spec: { ...spec, containers: [...spec.containers, proxy] } };
    };
    const tight = quota({ 'requests.cpu': '4.5' }, { 'requests.cpu': '2' });

    expect(marksOf(found([tight]))).toEqual([]);
    expect(marksOf(found([tight], { admit }))).toEqual(['error policy-mismatch ResourceQuota/team']);
  });

  test('is exceeded less where no second full copy is made', () => {
    const tight = quota({ pods: '8' }, { pods: '4' });

    expect(found([tight])).toHaveLength(1);
    expect(found([tight], { plan: { promoteAt: 'last-step' } })).toEqual([]);
    expect(found([tight], { plan: { abilities: PODS } })).toEqual([]);
  });

  test.each([
    ['scopes', { scopes: ['BestEffort'] }],
    ['a scope selector', { scopeSelector: { matchExpressions: [] } }],
  ])('with %s is only warned of', (_, spec) => {
    expect(marksOf(found([quota({ pods: '4' }, { pods: '4' }, spec)]))).toEqual(['warning policy-mismatch']);
  });

  test('whose numbers are none is passed over', () => {
    expect(found([object(RESOURCE_QUOTA, 'odd', { status: { hard: { pods: 'many' } } })])).toEqual([]);
  });
});

describe('the nodes', () => {
  const node = (name: string, cpu: string, pods = '110') =>
    object(NODE, name, {
      status: {
        conditions: [{ type: 'Ready', status: 'True' }],
        allocatable: { cpu, memory: '16Gi', pods },
      },
    });
  const running = (nodeName: string, cpu: string, phase = 'Running') =>
    object(POD, `${nodeName}-${cpu}-${phase}`, {
      spec: { nodeName, containers: [{ name: 'a', resources: { requests: { cpu } } }] },
      status: { phase },
    });
  const plan = { spec: { command: 'plan' } } as const;

  test('are told by `plan` where they have no room for the peak', () => {
    // 3 fit on the first, 1 on the second: what is over on each does not add up to a fifth.
    const others = [node('node-1', '2.4'), running('node-1', '500m'), node('node-2', '1'), running('node-2', '200m')];
    expect(found(others, plan)).toMatchObject([
      { severity: 'warning', where: 'nodes', ...ofRule('node-capacity', 5, '0.5 CPU', '256 MiB', 2, 3) },
    ]);
  });

  test('with room enough are fine; pods that ended take none', () => {
    const ended = running('node-1', '64', 'Succeeded');

    expect(found([node('node-1', '8'), ended], plan)).toEqual([]);
  });

  test('are not spoken of in a cluster that lists none', () => {
    expect(found([], plan)).toEqual([]);
  });

  test('take only so many pods', () => {
    expect(found([node('node-1', '64', '3')], plan)[0]).toMatchObject(ofRule('node-capacity', 5, 1, 2));
  });

  test('that cannot be read are said to be not checked, in one line', () => {
    for (const unread of [['Node'], ['Pod'], ['Node', 'Pod']]) {
      expect(found([], { ...plan, unread })).toMatchObject([{ rule: 'node-capacity-unchecked' }]);
    }
  });

  test('are not read by a release: a list of all pods is long', () => {
    expect(found([], { unread: ['Node', 'Pod'] })).toEqual([]);
  });
});
