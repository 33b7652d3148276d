import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import type { StepSpec } from '../../../src/model/spec.ts';
import { resolveWeightGranularity } from '../../../src/preflight/preflight.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { openshiftRouter } from '../../../src/routers/openshift.ts';
import { seenOf } from '../../conformance/world.ts';
import { type FakeClusterOptions, fakeCluster } from '../../fakes/cluster.ts';
import { aSpec } from '../../fakes/spec.ts';
import { signal } from '../rollout/reconciler/adapters.ts';
import { ingress, ingressOf, ingressWorld, path, rule } from '../routers/nginx-ingresses.ts';
import { targetOf } from '../routers/routes.ts';
import { naming } from './input.ts';

const ALLOW = 'canary-weight-total';
const target = targetOf([ingress()], { router: 'nginx' });
const seen = seenOf(
  ingressWorld(ingressOf(ingress(), [rule('shop.example', path('checkout'))])),
  nginxRouter.reads(target),
);
const ingressClass = (version: string): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'nginx', labels: { 'app.kubernetes.io/version': version } },
  spec: { controller: 'k8s.io/ingress-nginx' },
});
const step = (weight: number): StepSpec => ({ weight, intervalMs: 1_000, approval: false });

/** What is planned and told, and which objects were asked for. */
const finest = async (
  weights: readonly number[],
  {
    allow = [],
    forbidden = false,
    ...options
  }: FakeClusterOptions & { allow?: readonly string[]; forbidden?: boolean } = {},
) => {
  const cluster = fakeCluster(options);
  const asked: string[] = [];
  cluster.interfere((_verb, ref) => {
    asked.push(ref.plural);
    return forbidden ? { kind: 'forbidden', message: 'no' } : undefined;
  });
  const spec = aSpec({ steps: weights.map(step), surroundings: { allow, copy: [], promoteAt: 'all-traffic' } });
  const { abilities, findings } = await resolveWeightGranularity(
    { cluster, spec, signal: signal() },
    nginxRouter,
    target,
    seen,
  );
  return { granularity: abilities.granularity, findings, asked };
};

describe('weights in tenths for an Ingress', () => {
  test('stay where the IngressClass has a version that reads them', async () => {
    expect(await finest([50, 500], { objects: [ingressClass('1.15.1')] })).toEqual({
      granularity: 10,
      findings: [],
      asked: ['ingressclasses'],
    });
  });

  test.each([
    ['the version is older', { objects: [ingressClass('1.6.4')] }, /1\.6\.4/],
    ['the IngressClass may not be read', { forbidden: true }, /Ingress shop\/checkout/],
    ['there is none', {}, /Ingress shop\/checkout/],
  ])('become whole percents, with a warning, where %s', async (_name, options, reason) => {
    const { granularity, findings } = await finest([50, 500, 1250], options);

    expect(granularity).toBe(100);
    expect(findings).toMatchObject([
      { rule: 'weight-granularity', severity: 'warning', where: 'weights', allow: ALLOW },
    ]);
    expect(findings[0]?.message).toEqual(naming('0.5%', '1%', '12.5%', '13%', '1.7.0'));
    expect(findings[0]?.message).toMatch(reason);
    expect(findings[0]?.advice).toContain(`\`allow: ${ALLOW}\``);
  });

  test('stay where the user allows them, who is told what an old controller would do', async () => {
    const { granularity, findings } = await finest([50], { allow: ['Canary-Weight-Total'] });

    expect(granularity).toBe(10);
    expect(findings).toMatchObject([{ severity: 'error', allow: ALLOW, message: naming('0.5%') }]);
  });
});

test('whole percents need nothing to be read, and nothing is told', async () => {
  expect(await finest([100, 500])).toEqual({ granularity: 100, findings: [], asked: [] });
});

test('a router whose controllers all read the same is as it says', async () => {
  const spec = aSpec({ steps: [step(50)] });

  expect(
    await resolveWeightGranularity({ cluster: fakeCluster(), spec, signal: signal() }, openshiftRouter, target, seen),
  ).toEqual({
    abilities: openshiftRouter.abilities,
    findings: [],
  });
});
