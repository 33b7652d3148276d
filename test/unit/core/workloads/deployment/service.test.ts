import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildRuleMatcher,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
  type WorkloadRequestOverrides,
} from './world.ts';

const listFindings = (objects: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  resolveWorkloadFromObjects(objects, changes).findings;

const CHECKOUT_SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const METRICS_SERVICE = buildClusterIpService('checkout-metrics', { app: 'checkout' });
const CART_SERVICE = buildClusterIpService('cart', { app: 'cart' });

describe("finding stable's Service", () => {
  test("finds the Service that selects stable's pods", () => {
    expect(resolveTargetOrThrow([buildHealthyDeployment(), CART_SERVICE, CHECKOUT_SERVICE])).toMatchObject({
      service: 'checkout',
    });
  });

  test('uses the Service that `service` names if several select stable', () => {
    const target = resolveTargetOrThrow([buildHealthyDeployment(), CHECKOUT_SERVICE, METRICS_SERVICE], {
      service: 'checkout-metrics',
    });

    expect(target).toMatchObject({ service: 'checkout-metrics', canaryService: 'checkout-metrics-canary' });
  });

  test("requires `service` if several Services select stable's pods", () => {
    expect(listFindings([buildHealthyDeployment(), METRICS_SERVICE, CHECKOUT_SERVICE])).toMatchObject([
      { code: 'ambiguous-service', ...buildRuleMatcher('service-ambiguous', 2, 'checkout, checkout-metrics') },
    ]);
  });

  test('accepts a queue worker without a Service for a replica split', () => {
    expect(resolveTargetOrThrow([buildHealthyDeployment()], { splitUnit: 'pods' })).toMatchObject({
      service: null,
      canaryService: null,
      labelOverrides: { app: 'checkout-canary' },
    });
  });

  test('requires a Service for a request split', () => {
    expect(listFindings([buildHealthyDeployment(), CART_SERVICE])).toMatchObject([{ code: 'service-not-found' }]);
  });

  test("names the label that keeps a Service from selecting stable, but not for another app's Service", () => {
    const staleService = buildClusterIpService('checkout', { app: 'checkout', 'rollouts-pod-template-hash': '7d9f' });

    expect(listFindings([buildHealthyDeployment(), CART_SERVICE, staleService])[0]?.advice).toEqual(
      stringWithWordsInOrder('rollouts-pod-template-hash=7d9f'),
    );
    expect(listFindings([buildHealthyDeployment(), CART_SERVICE])[0]?.advice).toContain('`route: replicas`');
  });

  test("shows the named Service's selector if no Service selects stable", () => {
    expect(listFindings([buildHealthyDeployment(), CART_SERVICE], { service: 'cart' })[0]?.advice).toEqual(
      stringWithWordsInOrder('app=cart'),
    );
  });

  test('rejects a named Service that does not exist, and suggests a similar name', () => {
    expect(listFindings([buildHealthyDeployment(), CHECKOUT_SERVICE], { service: 'chekout' })).toMatchObject([
      { rule: 'service-missing', where: 'Service shop/chekout', advice: stringWithWordsInOrder('"checkout"') },
    ]);
  });

  test("rejects a named Service that does not select stable's pods", () => {
    const [finding] = listFindings([buildHealthyDeployment(), CHECKOUT_SERVICE, CART_SERVICE], { service: 'cart' });

    expect(finding).toMatchObject(buildRuleMatcher('service-selector-mismatch', 'Service shop/cart'));
    expect(finding?.advice).toMatch(/(?<!=)checkout/);
  });

  test.each([
    ['has no selector', buildClusterIpService('plain', undefined)],
    ['is an ExternalName', buildClusterIpService('plain', { app: 'checkout' }, { spec: { type: 'ExternalName' } })],
    ['has an empty selector', buildClusterIpService('plain', {})],
  ])('treats a Service that %s as selecting no pods', (_, nonSelecting) => {
    expect(listFindings([buildHealthyDeployment(), CHECKOUT_SERVICE, nonSelecting])).toEqual([]);
    expect(listFindings([buildHealthyDeployment(), nonSelecting], { service: 'plain' })).toMatchObject([
      { code: 'service-not-found' },
    ]);
  });
});

describe('a Service that selects more than stable', () => {
  const labels = { app: 'checkout', track: 'blue' };
  const stable = buildHealthyDeployment({ labels });

  test("rejects a Service that also selects another Deployment's pods", () => {
    const green = buildHealthyDeployment({ name: 'green', labels: { app: 'checkout', track: 'green' } });

    const [finding] = listFindings([stable, green, CHECKOUT_SERVICE]);

    expect(finding).toMatchObject({ code: 'ambiguous-service', where: 'Service shop/checkout' });
    expect(finding).toMatchObject(buildRuleMatcher('service-shared', 'Deployment green'));
  });

  test('suggests `canary-deployment` for a shared Service only with a replica split', () => {
    const canary = buildHealthyDeployment({ name: 'next', labels: { app: 'checkout', track: 'canary' } });

    expect(listFindings([stable, canary, CHECKOUT_SERVICE], { splitUnit: 'pods' })[0]?.advice).toContain(
      '`canary-deployment: next`',
    );
    expect(listFindings([stable, canary, CHECKOUT_SERVICE])[0]?.advice).not.toContain('canary-deployment');
  });

  test('rejects a Service that also selects an unrelated running pod', () => {
    const stray = buildOwnedPod(null, '1', { labels: { app: 'checkout' } });

    expect(listFindings([stable, stray, CHECKOUT_SERVICE])[0]).toMatchObject(
      buildRuleMatcher('service-shared', 'pod stray-1'),
    );
  });

  test('accepts a Service whose other matches are scaled to 0 or have finished', () => {
    const green = buildHealthyDeployment({ name: 'green', replicas: 0, labels: { app: 'checkout', track: 'green' } });
    const job = buildOwnedPod(null, '1', { labels: { app: 'checkout' }, status: { phase: 'Succeeded' } });
    const set = buildOwnedReplicaSet(stable, 'abc');

    expect(listFindings([stable, green, job, set, buildOwnedPod(set, 'aaaaa'), CHECKOUT_SERVICE])).toEqual([]);
  });
});

describe("keeping the canary out of the namespace's other Services", () => {
  test('changes as few labels as needed to keep the canary out of every Service of stable', () => {
    const stable = buildHealthyDeployment({
      labels: { app: 'checkout', tier: 'web', team: 'a' },
      selector: { matchLabels: { app: 'checkout' } },
    });
    const webTierService = buildClusterIpService('all-web', { tier: 'web' });

    expect(
      resolveTargetOrThrow([stable, CHECKOUT_SERVICE, webTierService], { service: 'checkout' }).labelOverrides,
    ).toEqual({
      app: 'checkout-canary',
      tier: 'web-canary',
    });
  });

  test('avoids canary labels that another Service would select', () => {
    const stable = buildHealthyDeployment({ labels: { app: 'checkout', tier: 'web' } });
    const twoLabelService = buildClusterIpService('checkout', { app: 'checkout', tier: 'web' });
    const preview = buildClusterIpService('preview', { app: 'checkout-canary' });

    expect(resolveTargetOrThrow([stable, twoLabelService, preview]).labelOverrides).toEqual({ tier: 'web-canary' });
  });

  test('keeps a Helm label that the Service selects by only if the canary shares that Service', () => {
    const labels = { app: 'checkout', 'helm.sh/chart': 'checkout-1.0.0' };
    const objects = [buildHealthyDeployment({ labels }), buildClusterIpService('checkout', labels)];

    expect(resolveTargetOrThrow(objects).labelOverrides).toEqual({ 'canary-rollout.github.io/track': 'canary' });
    expect(resolveTargetOrThrow(objects, { splitUnit: 'pods' }).labelOverrides).toEqual({
      'canary-rollout.github.io/track': 'canary',
      'helm.sh/chart': 'checkout-1.0.0',
    });
  });
});
