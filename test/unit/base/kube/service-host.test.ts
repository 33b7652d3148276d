import { describe, expect, test } from 'vitest';
import { parseServiceHost, replaceServiceInHost } from '../../../../src/base/kube/service-host.ts';

describe('parseServiceHost', () => {
  test.each([
    ['checkout', 'checkout', 'shop'],
    ['checkout.cart', 'checkout', 'cart'],
    ['checkout.cart.svc', 'checkout', 'cart'],
    ['checkout.cart.svc.cluster.local', 'checkout', 'cart'],
    ['checkout.cart.svc.k8s.example', 'checkout', 'cart'],
  ])('parses the host %s as the Service %s in the namespace %s', (host, name, namespace) => {
    expect(parseServiceHost(host, 'shop')).toEqual({ name, namespace });
  });

  test.each([
    '',
    '.',
    '*',
    '*.shop.svc.cluster.local',
    'checkout.example.com',
    'checkout..svc',
    'checkout.shop.svc.',
    'checkout.shop.svc.a"b',
    'checkout.shop\n',
    `checkout.shop.svc.${'a'.repeat(300)}`,
  ])('does not parse %j as a Service host', (host) => {
    expect(parseServiceHost(host, 'shop')).toBeNull();
  });
});

test('replaces the Service name in a host, and keeps its suffix', () => {
  expect(replaceServiceInHost('checkout', 'checkout-canary')).toBe('checkout-canary');
  expect(replaceServiceInHost('checkout.shop.svc.cluster.local', 'a')).toBe('a.shop.svc.cluster.local');
});
