import { describe, expect, test } from 'vitest';
import { routers } from '../../../../src/adapters/routers/index.ts';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import type { RuleId } from '../../../../src/base/findings/catalog/index.ts';
import { type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import { problem } from '../../../../src/base/util/units.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import { type PreflightResult, runPreflight } from '../../../../src/preflight/preflight.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { withIngressAnnotations } from '../../adapters/routers/ingresses.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  NGINX_PREFIX,
} from '../../adapters/routers/nginx-ingresses.ts';
import { buildRouterTarget } from '../../adapters/routers/routes.ts';
import { buildServiceSelectingApp, buildSplitRoute, mockSplitRouter } from '../../core/rollout/reconciler/adapters.ts';
import { buildClusterIpService, buildHealthyDeployment } from '../../core/workloads/deployment/world.ts';
import { buildPreflightInput } from '../input.ts';

const INGRESS = buildNginxIngress(buildNginxIngressRef(), [buildNginxRule('shop.example', buildNginxPath('checkout'))]);

const OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', { app: 'checkout' }), INGRESS];

const runDeploymentPreflight = (spec: Partial<Spec>, cluster: Cluster = createFakeCluster({ objects: OBJECTS })) =>
  runPreflight(buildPreflightInput(cluster, { spec: buildTestSpec(spec), routers, workload: deploymentWorkload }));

/** Runs pre-flight for an ingress-nginx route, with an admission webhook that mutates every new Ingress. */
const runPreflightWithWebhook = (mutate: (ingress: KubeObject) => KubeObject) => {
  const cluster = createFakeCluster({ objects: OBJECTS });
  const send: Cluster['send'] = async (write, options) => {
    const response = await cluster.send(write, options);
    const isNewIngress = response.kind === 'ok' && write.verb === 'create' && write.ref.kind === 'Ingress';
    return isNewIngress ? { kind: 'ok', value: mutate(response.value) } : response;
  };
  const route = { kind: 'objects', routes: [{ kind: 'nginx', name: 'checkout' }] } as const;
  return runDeploymentPreflight({ route }, { ...cluster, send });
};

const expectRejectedByRule = (result: PreflightResult, rule: RuleId): void => {
  const findings = result.kind === 'rejected' ? result.findings : [];
  const errors = findings.filter(({ severity }) => severity === 'error');
  expect(errors).toMatchObject([{ rule }]);
};

describe('pre-flight findings about the route', () => {
  test('rejects a release if an admission webhook modifies the canary Ingress', async () => {
    const disableCanary = (ingress: KubeObject) =>
      withIngressAnnotations(ingress, { [`${NGINX_PREFIX}canary`]: 'false' });

    expect(await runPreflightWithWebhook((ingress) => ingress)).toMatchObject({ kind: 'ready' });
    expectRejectedByRule(await runPreflightWithWebhook(disableCanary), 'admission-rewrites-route');
  });

  test('rejects a release if the router cannot build the write for the first weight', async () => {
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')],
    });
    const router = { ...mockSplitRouter, planTraffic: () => problem('the route has no room for the canary') };
    const result = await runPreflight(buildPreflightInput(cluster, { routers: [router] }));

    expectRejectedByRule(result, 'route-write-impossible');
  });

  // The configuration is checked for the next two mistakes as well, so they reach pre-flight only in a spec that a test builds.
  test('rejects routes that belong to different routers', async () => {
    const routes = [
      { kind: 'nginx', name: 'checkout' },
      { kind: 'httproute', name: 'checkout' },
    ];

    expectRejectedByRule(await runDeploymentPreflight({ route: { kind: 'objects', routes } }), 'route-mixed-routers');
  });

  test('rejects a weight of 100% if traffic is split by replicas', async () => {
    const steps = [{ weight: 10_000, intervalMs: 60_000, needsApproval: false }];

    expectRejectedByRule(
      await runDeploymentPreflight({ route: { kind: 'replicas' }, steps }),
      'weights-need-more-replicas',
    );
  });

  test("rejects an Ingress if no Service selects stable's pods", () => {
    const target = buildRouterTarget([buildNginxIngressRef()], { router: 'nginx', service: null, canaryService: null });
    const cache = new ObjectCache({
      objects: new Map([[toCacheKey(buildNginxIngressRef()), INGRESS]]),
      lists: new Map(),
    });

    expect(nginxRouter.check(cache, target)).toMatchObject([{ rule: 'route-needs-service', severity: 'error' }]);
  });
});
