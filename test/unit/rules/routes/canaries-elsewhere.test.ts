import { describe, expect, test } from 'vitest';
import { createListRef, createObjectRef, type KubeObject, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { checkCanaryIngressesInOtherNamespaces } from '../../../../src/rules/routes/bypass-paths.ts';
import { aPlan } from '../../rollout/plan.ts';
import { marksOf } from '../around.ts';

const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const ROUTE = createObjectRef(INGRESS, 'shop', 'checkout');

const ingress = (namespace: string, { canary = 'true', host = 'shop.example', className = 'nginx' }): KubeObject => ({
  apiVersion: INGRESS.apiVersion,
  kind: INGRESS.kind,
  metadata: { name: 'checkout', namespace, annotations: { 'nginx.ingress.kubernetes.io/canary': canary } },
  spec: {
    ingressClassName: className,
    rules: [{ host, http: { paths: [{ path: '/', backend: { service: { name: 'checkout' } } }] } }],
  },
});

const found = (everywhere: readonly KubeObject[] | null) =>
  marksOf(
    checkCanaryIngressesInOtherNamespaces(
      { ...aPlan().target, router: 'nginx', routes: [ROUTE] },
      {
        objects: new Map([[toCacheKey(ROUTE), ingress('shop', { canary: 'false' })]]),
        lists: new Map(everywhere === null ? [] : [[toCacheKey(createListRef(INGRESS, '')), everywhere]]),
      },
    ),
  );

describe('an Ingress in another namespace', () => {
  test('is refused where it is a canary of the same host and path', () => {
    expect(found([ingress('next', {})])).toEqual(['error route-unsupported canary-elsewhere']);
  });

  test.each([{ canary: 'false' }, { host: 'other.example' }, { className: 'inner' }])(
    'is no obstacle with %o',
    (other) => expect(found([ingress('next', other)])).toEqual([]),
  );

  test('refuses nothing where other namespaces cannot be read', () => {
    expect(found(null)).toEqual([]);
  });
});
