import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { checkCanaryIngressesInOtherNamespaces } from '../../../../../src/preflight/rules/routes/canary-ingresses.ts';
import { buildThreeStepPlan } from '../../../core/rollout/plan.ts';
import { runCheckPart, summarizeFindings } from '../run-cluster-check.ts';

const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const STABLE_INGRESS_REF = createObjectRef(INGRESS, 'shop', 'checkout');

const buildIngress = (
  namespace: string,
  { canary = 'true', host = 'shop.example', className = 'nginx' },
): KubeObject => ({
  apiVersion: INGRESS.apiVersion,
  kind: INGRESS.kind,
  metadata: { name: 'checkout', namespace, annotations: { 'nginx.ingress.kubernetes.io/canary': canary } },
  spec: {
    ingressClassName: className,
    rules: [{ host, http: { paths: [{ path: '/', backend: { service: { name: 'checkout' } } }] } }],
  },
});

const runCheck = (clusterIngresses: readonly KubeObject[] | null) =>
  summarizeFindings(
    runCheckPart(
      checkCanaryIngressesInOtherNamespaces,
      new ObjectCache({
        objects: new Map([[toCacheKey(STABLE_INGRESS_REF), buildIngress('shop', { canary: 'false' })]]),
        lists: new Map(clusterIngresses === null ? [] : [[toCacheKey(createListRef(INGRESS, '')), clusterIngresses]]),
      }),
      { ...buildThreeStepPlan().target, router: 'nginx', routes: [STABLE_INGRESS_REF] },
    ),
  );

describe('canary Ingresses in other namespaces', () => {
  test('rejects a canary Ingress in another namespace with the same host and path', () => {
    expect(runCheck([buildIngress('next', {})])).toEqual(['error route-unsupported canary-elsewhere']);
  });

  test.each([{ canary: 'false' }, { host: 'other.example' }, { className: 'inner' }])(
    'accepts an Ingress in another namespace with %o',
    (other) => expect(runCheck([buildIngress('next', other)])).toEqual([]),
  );

  test('reports no canary Ingress conflict if other namespaces cannot be listed', () => {
    expect(runCheck(null)).toEqual([]);
  });
});
