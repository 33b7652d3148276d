import type { KubeObject } from '../../harness/json.ts';
import { deployment, service } from '../../harness/objects.ts';
import { type CheckCase, type CheckContext, released } from './case.ts';
import { foreignObject } from './surroundings.ts';

const CART_SELECTOR = { matchLabels: { app: 'cart' } };

/**
 * Builds another team's application and its related objects in the same namespace. None of them refers to `checkout`.
 */
const buildUnrelatedAppObjects = (namespace: string): readonly KubeObject[] => {
  const metadata = { name: 'cart', namespace };
  return [
    deployment({ namespace, name: 'cart', version: '1.0', replicas: 1 }),
    service(namespace, 'cart'),
    foreignObject('networking.k8s.io/v1', 'NetworkPolicy', metadata, {
      spec: { podSelector: CART_SELECTOR, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: {} }] }] },
    }),
    foreignObject('policy/v1', 'PodDisruptionBudget', metadata, { spec: { selector: CART_SELECTOR, minAvailable: 1 } }),
    foreignObject('autoscaling/v2', 'HorizontalPodAutoscaler', metadata, {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
        minReplicas: 1,
        maxReplicas: 3,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
        ],
      },
    }),
    foreignObject('v1', 'ResourceQuota', metadata, { spec: { hard: { pods: '50' } } }),
    foreignObject('networking.k8s.io/v1', 'Ingress', metadata, {
      spec: { defaultBackend: { service: { name: 'cart', port: { name: 'http' } } } },
    }),
    foreignObject('monitoring.coreos.com/v1', 'ServiceMonitor', metadata, {
      spec: { selector: CART_SELECTOR, endpoints: [{ port: 'http' }] },
    }),
    foreignObject('networking.istio.io/v1', 'DestinationRule', metadata, {
      spec: { host: 'cart', exportTo: ['.'], trafficPolicy: { tls: { mode: 'ISTIO_MUTUAL' } } },
    }),
    foreignObject('security.istio.io/v1', 'AuthorizationPolicy', metadata, {
      spec: { selector: CART_SELECTOR, action: 'ALLOW', rules: [{}] },
    }),
  ];
};

const NEIGHBOURS_DESCRIPTION =
  "another application's Deployment, Service, HPA, NetworkPolicy, PDB, quota, Ingress, ServiceMonitor, Istio policies";
const EXPECTED_BEHAVIOUR = 'nothing: it is not in the way';

const runPromotionWithNeighbours = (context: CheckContext) =>
  released(context, {
    foreign: buildUnrelatedAppObjects(context.namespace),
    version: '2.0',
    expect: 'promoted',
    does: EXPECTED_BEHAVIOUR,
  });

const runRollbackWithNeighbours = (context: CheckContext) =>
  released(context, {
    foreign: buildUnrelatedAppObjects(context.namespace),
    version: '2.0-bad',
    expect: 'rolled-back',
    does: EXPECTED_BEHAVIOUR,
  });

/** Objects that are unrelated to the release cause no finding, and are left unchanged. */
export const cases: readonly CheckCase[] = [
  { check: '–', name: 'neighbours-good', what: NEIGHBOURS_DESCRIPTION, run: runPromotionWithNeighbours },
  { check: '–', name: 'neighbours-bad', what: NEIGHBOURS_DESCRIPTION, run: runRollbackWithNeighbours },
];
