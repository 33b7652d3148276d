import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { type Changes, deployment, naming, ofRule, pod, replicaSet, resolveIn, service, targetIn } from './world.ts';

const found = (objects: readonly KubeObject[], changes: Changes = {}) => resolveIn(objects, changes).findings;

const CHECKOUT = service('checkout', { app: 'checkout' });
const METRICS = service('checkout-metrics', { app: 'checkout' });
const CART = service('cart', { app: 'cart' });

describe('the Service', () => {
  test('is the one that selects stable’s pods', () => {
    expect(targetIn([deployment(), CART, CHECKOUT])).toMatchObject({ service: 'checkout' });
  });

  test('is the one that was named among several', () => {
    const target = targetIn([deployment(), CHECKOUT, METRICS], { service: 'checkout-metrics' });

    expect(target).toMatchObject({ service: 'checkout-metrics', canaryService: 'checkout-metrics-canary' });
  });

  test('has to be named when several select them', () => {
    expect(found([deployment(), METRICS, CHECKOUT])).toMatchObject([
      { code: 'ambiguous-service', ...ofRule('service-ambiguous', 2, 'checkout, checkout-metrics') },
    ]);
  });

  test('may be missing for a queue worker', () => {
    expect(targetIn([deployment()], { unit: 'pods' })).toMatchObject({
      service: null,
      canaryService: null,
      relabel: { app: 'checkout-canary' },
    });
  });

  test('may not be missing where requests are split', () => {
    expect(found([deployment(), CART])).toMatchObject([{ code: 'service-not-found' }]);
  });

  test('that asks for a label which no pod has is named, and one of another app is not', () => {
    const left = service('checkout', { app: 'checkout', 'rollouts-pod-template-hash': '7d9f' });

    expect(found([deployment(), CART, left])[0]?.advice).toEqual(naming('rollouts-pod-template-hash=7d9f'));
    expect(found([deployment(), CART])[0]?.advice).toContain('`route: replicas`');
  });

  test('that was named says what it asks for, where no other selects them', () => {
    expect(found([deployment(), CART], { service: 'cart' })[0]?.advice).toEqual(naming('app=cart'));
  });

  test('that was named has to exist, and the nearest name is shown', () => {
    expect(found([deployment(), CHECKOUT], { service: 'chekout' })).toMatchObject([
      { rule: 'service-missing', where: 'Service shop/chekout', advice: naming('"checkout"') },
    ]);
  });

  test('that was named has to select stable’s pods', () => {
    const [finding] = found([deployment(), CHECKOUT, CART], { service: 'cart' });

    expect(finding).toMatchObject(ofRule('service-selector-mismatch', 'Service shop/cart'));
    expect(finding?.advice).toMatch(/(?<!=)checkout/);
  });

  test.each([
    ['has no selector', service('plain', undefined)],
    ['is an ExternalName', service('plain', { app: 'checkout' }, { spec: { type: 'ExternalName' } })],
    ['has an empty selector', service('plain', {})],
  ])('that %s selects nothing', (_, plain) => {
    expect(found([deployment(), CHECKOUT, plain])).toEqual([]);
    expect(found([deployment(), plain], { service: 'plain' })).toMatchObject([{ code: 'service-not-found' }]);
  });
});

describe('a Service that selects more than stable', () => {
  const labels = { app: 'checkout', track: 'blue' };
  const stable = deployment({ labels });

  test('is refused when another Deployment has pods behind it', () => {
    const green = deployment({ name: 'green', labels: { app: 'checkout', track: 'green' } });

    const [finding] = found([stable, green, CHECKOUT]);

    expect(finding).toMatchObject({ code: 'ambiguous-service', where: 'Service shop/checkout' });
    expect(finding).toMatchObject(ofRule('service-shared', 'Deployment green'));
  });

  test('is refused with the input for a canary, where the number of pods is the weight', () => {
    const canary = deployment({ name: 'next', labels: { app: 'checkout', track: 'canary' } });

    expect(found([stable, canary, CHECKOUT], { unit: 'pods' })[0]?.advice).toContain('`canary-deployment: next`');
    expect(found([stable, canary, CHECKOUT])[0]?.advice).not.toContain('canary-deployment');
  });

  test('is refused when a running pod of something else is behind it', () => {
    const stray = pod(null, '1', { labels: { app: 'checkout' } });

    expect(found([stable, stray, CHECKOUT])[0]).toMatchObject(ofRule('service-shared', 'pod stray-1'));
  });

  test('is accepted when the others have no replicas, have finished, or are stable’s own', () => {
    const green = deployment({ name: 'green', replicas: 0, labels: { app: 'checkout', track: 'green' } });
    const job = pod(null, '1', { labels: { app: 'checkout' }, status: { phase: 'Succeeded' } });
    const set = replicaSet(stable, 'abc');

    expect(found([stable, green, job, set, pod(set, 'aaaaa'), CHECKOUT])).toEqual([]);
  });
});

describe('every Service of the namespace', () => {
  test('that selects stable’s pods loses the canary’s, with as few labels as needed', () => {
    const stable = deployment({
      labels: { app: 'checkout', tier: 'web', team: 'a' },
      selector: { matchLabels: { app: 'checkout' } },
    });
    const all = service('all-web', { tier: 'web' });

    expect(targetIn([stable, CHECKOUT, all], { service: 'checkout' }).relabel).toEqual({
      app: 'checkout-canary',
      tier: 'web-canary',
    });
  });

  test('that would select the canary alone is avoided too', () => {
    const stable = deployment({ labels: { app: 'checkout', tier: 'web' } });
    const both = service('checkout', { app: 'checkout', tier: 'web' });
    const preview = service('preview', { app: 'checkout-canary' });

    expect(targetIn([stable, both, preview]).relabel).toEqual({ tier: 'web-canary' });
  });

  test('may need a label that copies do not carry: the canary is found without it, or has it where both share a Service', () => {
    const labels = { app: 'checkout', 'helm.sh/chart': 'checkout-1.0.0' };
    const objects = [deployment({ labels }), service('checkout', labels)];

    expect(targetIn(objects).relabel).toEqual({ 'canary-rollout.github.io/track': 'canary' });
    expect(targetIn(objects, { unit: 'pods' }).relabel).toEqual({
      'canary-rollout.github.io/track': 'canary',
      'helm.sh/chart': 'checkout-1.0.0',
    });
  });
});
