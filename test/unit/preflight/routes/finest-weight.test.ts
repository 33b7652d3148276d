import { describe, expect, test } from 'vitest';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { openshiftRouter } from '../../../../src/adapters/routers/openshift.ts';
import { type Finding, reportTo } from '../../../../src/base/findings/finding.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { StepSpec } from '../../../../src/base/model/spec.ts';
import { resolveWeightGranularity } from '../../../../src/preflight/routes/weight-granularity.ts';
import { readSnapshotIntoCache } from '../../../conformance/world.ts';
import { createFakeCluster, type FakeClusterOptions } from '../../../fakes/cluster.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
} from '../../adapters/routers/nginx-ingresses.ts';
import { buildRouterTarget } from '../../adapters/routers/routes.ts';
import { createUnabortedSignal } from '../../core/rollout/reconciler/adapters.ts';
import { stringContainingInOrder } from '../input.ts';

const ALLOW_VALUE = 'canary-weight-total';
const target = buildRouterTarget([buildNginxIngressRef()], { router: 'nginx' });
const cache = readSnapshotIntoCache(
  buildNginxSnapshot(
    buildNginxIngress(buildNginxIngressRef(), [buildNginxRule('shop.example', buildNginxPath('checkout'))]),
  ),
  nginxRouter.listReads(target),
);
const buildIngressClass = (version: string): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'nginx', labels: { 'app.kubernetes.io/version': version } },
  spec: { controller: 'k8s.io/ingress-nginx' },
});
const buildStep = (weight: number): StepSpec => ({ weight, intervalMs: 1_000, needsApproval: false });

/** Returns the weight granularity for an NGINX Ingress, with the findings and the resources that were requested. */
const resolveNginxGranularity = async (
  weights: readonly number[],
  {
    allow = [],
    forbidden = false,
    ...options
  }: FakeClusterOptions & { allow?: readonly string[]; forbidden?: boolean } = {},
) => {
  const cluster = createFakeCluster(options);
  const requestedResources: string[] = [];
  cluster.interfere((_verb, ref) => {
    requestedResources.push(ref.plural);
    return forbidden ? { kind: 'forbidden', message: 'no' } : undefined;
  });
  const spec = buildTestSpec({
    steps: weights.map(buildStep),
    clusterOptions: { allow, copiedKinds: [], promoteAt: 'all-traffic' },
  });
  const findings: Finding[] = [];
  const capabilities = await resolveWeightGranularity(
    { cluster, spec, signal: createUnabortedSignal() },
    nginxRouter,
    target,
    cache,
    reportTo(findings),
  );
  return { granularity: capabilities.weightGranularity, findings, asked: requestedResources };
};

describe('weights in tenths of a percent on an NGINX Ingress', () => {
  test('keeps 0.1% granularity if the IngressClass shows a controller version that supports it', async () => {
    expect(await resolveNginxGranularity([50, 500], { objects: [buildIngressClass('1.15.1')] })).toEqual({
      granularity: 10,
      findings: [],
      asked: ['ingressclasses'],
    });
  });

  test.each([
    ['the controller’s version is too old', { objects: [buildIngressClass('1.6.4')] }, /1\.6\.4/],
    ['reading the IngressClass is forbidden', { forbidden: true }, /Ingress shop\/checkout/],
    ['there is no IngressClass', {}, /Ingress shop\/checkout/],
  ])('rounds weights to whole percents, with a warning, if %s', async (_name, options, reason) => {
    const { granularity, findings } = await resolveNginxGranularity([50, 500, 1250], options);

    expect(granularity).toBe(100);
    expect(findings).toMatchObject([
      { rule: 'weight-granularity', severity: 'warning', where: 'weights', allow: ALLOW_VALUE },
    ]);
    expect(findings[0]?.message).toEqual(stringContainingInOrder('0.5%', '1%', '12.5%', '13%', '1.7.0'));
    expect(findings[0]?.message).toMatch(reason);
    expect(findings[0]?.advice).toContain(`\`allow: ${ALLOW_VALUE}\``);
  });

  test('keeps 0.1% granularity with `allow`, and returns the finding that `allow` downgrades', async () => {
    const { granularity, findings } = await resolveNginxGranularity([50], { allow: ['Canary-Weight-Total'] });

    expect(granularity).toBe(10);
    expect(findings).toMatchObject([
      { severity: 'error', allow: ALLOW_VALUE, message: stringContainingInOrder('0.5%') },
    ]);
  });
});

test('reads no IngressClass and reports nothing for whole-percent weights', async () => {
  expect(await resolveNginxGranularity([100, 500])).toEqual({ granularity: 100, findings: [], asked: [] });
});

test('keeps the declared granularity of a router without a controller-specific limit', async () => {
  const spec = buildTestSpec({ steps: [buildStep(50)] });

  const findings: Finding[] = [];
  const capabilities = await resolveWeightGranularity(
    { cluster: createFakeCluster(), spec, signal: createUnabortedSignal() },
    openshiftRouter,
    target,
    cache,
    reportTo(findings),
  );

  expect({ capabilities, findings }).toEqual({ capabilities: openshiftRouter.capabilities, findings: [] });
});
