import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { type Changes, deployment, naming, ofRule, pod, replicaSet, resolveIn, service, targetIn } from './world.ts';

const listFindings = (objects: readonly KubeObject[], changes: Changes = {}) => resolveIn(objects, changes).findings;

const CHECKOUT_SERVICE = service('checkout', { app: 'checkout' });
const METRICS_SERVICE = service('checkout-metrics', { app: 'checkout' });
const CART_SERVICE = service('cart', { app: 'cart' });

describe("finding stable's Service", () => {
  test("finds the Service that selects stable's pods", () => {
    expect(targetIn([deployment(), CART_SERVICE, CHECKOUT_SERVICE])).toMatchObject({ service: 'checkout' });
  });

  test('uses the Service that `service` names if several select stable', () => {
    const target = targetIn([deployment(), CHECKOUT_SERVICE, METRICS_SERVICE], { service: 'checkout-metrics' });

    expect(target).toMatchObject({ service: 'checkout-metrics', canaryService: 'checkout-metrics-canary' });
  });

  test("requires `service` if several Services select stable's pods", () => {
    expect(listFindings([deployment(), METRICS_SERVICE, CHECKOUT_SERVICE])).toMatchObject([
      { code: 'ambiguous-service', ...ofRule('service-ambiguous', 2, 'checkout, checkout-metrics') },
    ]);
  });

  test('accepts a queue worker without a Service for a replica split', () => {
    expect(targetIn([deployment()], { unit: 'pods' })).toMatchObject({
      service: null,
      canaryService: null,
      relabel: { app: 'checkout-canary' },
    });
  });

  test('requires a Service for a request split', () => {
    expect(listFindings([deployment(), CART_SERVICE])).toMatchObject([{ code: 'service-not-found' }]);
  });

  test("names the label that keeps a Service from selecting stable, but not for another app's Service", () => {
    const staleService = service('checkout', { app: 'checkout', 'rollouts-pod-template-hash': '7d9f' });

    expect(listFindings([deployment(), CART_SERVICE, staleService])[0]?.advice).toEqual(
      naming('rollouts-pod-template-hash=7d9f'),
    );
    expect(listFindings([deployment(), CART_SERVICE])[0]?.advice).toContain('`route: replicas`');
  });

  test("shows the named Service's selector if no Service selects stable", () => {
    expect(listFindings([deployment(), CART_SERVICE], { service: 'cart' })[0]?.advice).toEqual(naming('app=cart'));
  });

  test('rejects a named Service that does not exist, and suggests a similar name', () => {
    expect(listFindings([deployment(), CHECKOUT_SERVICE], { service: 'chekout' })).toMatchObject([
      { rule: 'service-missing', where: 'Service shop/chekout', advice: naming('"checkout"') },
    ]);
  });

  test("rejects a named Service that does not select stable's pods", () => {
    const [finding] = listFindings([deployment(), CHECKOUT_SERVICE, CART_SERVICE], { service: 'cart' });

    expect(finding).toMatchObject(ofRule('service-selector-mismatch', 'Service shop/cart'));
    expect(finding?.advice).toMatch(/(?<!=)checkout/);
  });

  test.each([
    ['has no selector', service('plain', undefined)],
    ['is an ExternalName', service('plain', { app: 'checkout' }, { spec: { type: 'ExternalName' } })],
    ['has an empty selector', service('plain', {})],
  ])('treats a Service that %s as selecting no pods', (_, nonSelecting) => {
    expect(listFindings([deployment(), CHECKOUT_SERVICE, nonSelecting])).toEqual([]);
    expect(listFindings([deployment(), nonSelecting], { service: 'plain' })).toMatchObject([
      { code: 'service-not-found' },
    ]);
  });
});

describe('a Service that selects more than stable', () => {
  const labels = { app: 'checkout', track: 'blue' };
  const stable = deployment({ labels });

  test("rejects a Service that also selects another Deployment's pods", () => {
    const green = deployment({ name: 'green', labels: { app: 'checkout', track: 'green' } });

    const [finding] = listFindings([stable, green, CHECKOUT_SERVICE]);

    expect(finding).toMatchObject({ code: 'ambiguous-service', where: 'Service shop/checkout' });
    expect(finding).toMatchObject(ofRule('service-shared', 'Deployment green'));
  });

  test('suggests `canary-deployment` for a shared Service only with a replica split', () => {
    const canary = deployment({ name: 'next', labels: { app: 'checkout', track: 'canary' } });

    expect(listFindings([stable, canary, CHECKOUT_SERVICE], { unit: 'pods' })[0]?.advice).toContain(
      '`canary-deployment: next`',
    );
    expect(listFindings([stable, canary, CHECKOUT_SERVICE])[0]?.advice).not.toContain('canary-deployment');
  });

  test('rejects a Service that also selects an unrelated running pod', () => {
    const stray = pod(null, '1', { labels: { app: 'checkout' } });

    expect(listFindings([stable, stray, CHECKOUT_SERVICE])[0]).toMatchObject(ofRule('service-shared', 'pod stray-1'));
  });

  test('accepts a Service whose other matches are scaled to 0 or have finished', () => {
    const green = deployment({ name: 'green', replicas: 0, labels: { app: 'checkout', track: 'green' } });
    const job = pod(null, '1', { labels: { app: 'checkout' }, status: { phase: 'Succeeded' } });
    const set = replicaSet(stable, 'abc');

    expect(listFindings([stable, green, job, set, pod(set, 'aaaaa'), CHECKOUT_SERVICE])).toEqual([]);
  });
});

describe("keeping the canary out of the namespace's other Services", () => {
  test('changes as few labels as needed to keep the canary out of every Service of stable', () => {
    const stable = deployment({
      labels: { app: 'checkout', tier: 'web', team: 'a' },
      selector: { matchLabels: { app: 'checkout' } },
    });
    const webTierService = service('all-web', { tier: 'web' });

    expect(targetIn([stable, CHECKOUT_SERVICE, webTierService], { service: 'checkout' }).relabel).toEqual({
      app: 'checkout-canary',
      tier: 'web-canary',
    });
  });

  test('avoids canary labels that another Service would select', () => {
    const stable = deployment({ labels: { app: 'checkout', tier: 'web' } });
    const twoLabelService = service('checkout', { app: 'checkout', tier: 'web' });
    const preview = service('preview', { app: 'checkout-canary' });

    expect(targetIn([stable, twoLabelService, preview]).relabel).toEqual({ tier: 'web-canary' });
  });

  test('keeps a Helm label that the Service selects by only if the canary shares that Service', () => {
    const labels = { app: 'checkout', 'helm.sh/chart': 'checkout-1.0.0' };
    const objects = [deployment({ labels }), service('checkout', labels)];

    expect(targetIn(objects).relabel).toEqual({ 'canary-rollout.github.io/track': 'canary' });
    expect(targetIn(objects, { unit: 'pods' }).relabel).toEqual({
      'canary-rollout.github.io/track': 'canary',
      'helm.sh/chart': 'checkout-1.0.0',
    });
  });
});
