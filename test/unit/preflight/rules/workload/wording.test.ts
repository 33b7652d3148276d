// The golden file holds the message variants that differ only in their wording.

import { expect, test } from 'vitest';
import { collectFindings } from '../../../../../src/base/findings/finding.ts';
import { parseDeployment } from '../../../../../src/base/kube/deployment.ts';
import { RESOURCE_QUOTA } from '../../../../../src/base/kube/objects.ts';
import { checkContainersMissingReleasedImage } from '../../../../../src/core/workloads/deployment/version/images.ts';
import { gitopsCheck } from '../../../../../src/preflight/rules/gitops/ownership.ts';
import { capacityCheck } from '../../../../../src/preflight/rules/workload/capacity.ts';
import { strategyCheck } from '../../../../../src/preflight/rules/workload/strategy.ts';
import { buildThreeStepPlan } from '../../../core/rollout/plan.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  resolveWorkloadFromObjects,
} from '../../../core/workloads/deployment/world.ts';
import {
  ARGO_ROUTE_METADATA,
  buildGitopsCache,
  buildGitopsContext,
  buildOwnedDeployment,
  buildOwnedRoute,
  KUSTOMIZATION_METADATA,
} from '../gitops-objects.ts';
import { runClusterCheck } from '../run-cluster-check.ts';

test('workload findings are worded as in the golden file', async () => {
  const stable = buildHealthyDeployment({ spec: { strategy: { type: 'Recreate' } } });
  const quota = buildShopObject(RESOURCE_QUOTA, 'team', { spec: { hard: { pods: '1' }, scopes: ['BestEffort'] } });
  const configSync = buildOwnedDeployment({ annotations: { 'configmanagement.gke.io/managed': 'enabled' } });
  const plan = { capabilities: { ...buildThreeStepPlan().capabilities, allowsZeroWeight: false } };
  const buildShapeWithInitImage = (image: string) =>
    parseDeployment(buildHealthyDeployment({ podSpec: { initContainers: [{ name: 'migrate', image }] } }));
  const findings = [
    ...runClusterCheck(strategyCheck, { stable }),
    ...runClusterCheck(strategyCheck, { stable, plan: { promoteAt: 'last-step' } }),
    ...runClusterCheck(capacityCheck, { others: [quota] }),
    ...gitopsCheck.findProblems(
      buildGitopsContext({ plan }),
      buildGitopsCache(configSync, buildOwnedRoute(ARGO_ROUTE_METADATA)),
    ),
    ...gitopsCheck.findProblems(buildGitopsContext({}), buildGitopsCache(buildOwnedRoute(KUSTOMIZATION_METADATA))),
    ...resolveWorkloadFromObjects([
      buildHealthyDeployment({ replicas: 0 }),
      buildClusterIpService('checkout', { app: 'checkout' }),
    ]).findings,
    ...['app:latest', 'app:2'].flatMap((image) =>
      collectFindings((report) =>
        checkContainersMissingReleasedImage(
          buildShapeWithInitImage('app:1'),
          buildShapeWithInitImage(image).containers,
          report,
        ),
      ),
    ),
  ];
  const text = findings.map(({ rule, message, advice }) => `${rule}: ${message}\n  ${advice?.split('\n')[0]}\n`);

  await expect(text.join('')).toMatchFileSnapshot('wording.golden.txt');
});
