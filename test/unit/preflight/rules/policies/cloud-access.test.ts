import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { cloudAccessCheck } from '../../../../../src/preflight/rules/policies/cloud-access.ts';
import { buildHealthyDeployment } from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck } from '../run-cluster-check.ts';

const buildObject = (apiVersion: string, kind: string, name: string, fields: object): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop' },
  ...fields,
});
const BY_APP = { matchLabels: { app: 'checkout' } };
const buildPolicy = (spec: object) =>
  buildObject('vpcresources.k8s.aws/v1beta1', 'SecurityGroupPolicy', 'database', { spec });
const buildProxy = (selector: object) =>
  buildObject('cloudsql.cloud.google.com/v1', 'AuthProxyWorkload', 'database', {
    spec: { workloadSelector: { kind: 'Deployment', ...selector } },
  });

test.each<[string, boolean, KubeObject[]]>([
  ["security groups for stable's pod label", true, [buildPolicy({ podSelector: BY_APP })]],
  ['security groups for a ServiceAccount', false, [buildPolicy({ serviceAccountSelector: BY_APP })]],
  ["a proxy for stable's name", true, [buildProxy({ name: 'checkout' })]],
  ["a proxy for stable's pod label", true, [buildProxy({ kind: 'Pod', selector: BY_APP })]],
  ["a proxy for the Deployment's label", false, [buildProxy({ selector: BY_APP })]],
  ['a proxy for each version', false, [buildProxy({ name: 'checkout' }), buildProxy({ name: 'checkout-canary' })]],
  ['a proxy for another Deployment', false, [buildProxy({ name: 'cart' })]],
])('with %s, the canary lacks access: %s', (_, isReported, others) => {
  const stable = buildHealthyDeployment({ metadata: { labels: { app: 'checkout' } } });

  const rules = runClusterCheck(cloudAccessCheck, { stable, others }).map(({ rule }) => rule);

  expect(rules).toEqual(isReported ? ['cloud-access-mismatch'] : []);
});
