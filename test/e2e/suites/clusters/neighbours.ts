import type { KubeObject } from '../../harness/json.ts';
import { buildAppDeployment, buildHttpService } from '../../harness/objects.ts';
import { type ClusterCase, type ClusterCaseContext, runReleaseCase } from './case.ts';
import { buildForeignObject } from './surroundings.ts';

const CART_SELECTOR = { matchLabels: { app: 'cart' } };

/**
 * Builds another team's application and its related objects in the same namespace. None of them refers to `checkout`.
 */
const buildUnrelatedAppObjects = (namespace: string): readonly KubeObject[] => {
  const metadata = { name: 'cart', namespace };
  return [
    buildAppDeployment({ namespace, name: 'cart', version: '1.0', replicas: 1 }),
    buildHttpService(namespace, 'cart'),
    buildForeignObject('networking.k8s.io/v1', 'NetworkPolicy', metadata, {
      spec: { podSelector: CART_SELECTOR, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: {} }] }] },
    }),
    buildForeignObject('policy/v1', 'PodDisruptionBudget', metadata, {
      spec: { selector: CART_SELECTOR, minAvailable: 1 },
    }),
    buildForeignObject('autoscaling/v2', 'HorizontalPodAutoscaler', metadata, {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
        minReplicas: 1,
        maxReplicas: 3,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
        ],
      },
    }),
    buildForeignObject('v1', 'ResourceQuota', metadata, { spec: { hard: { pods: '50' } } }),
    buildForeignObject('networking.k8s.io/v1', 'Ingress', metadata, {
      spec: { defaultBackend: { service: { name: 'cart', port: { name: 'http' } } } },
    }),
    buildForeignObject('monitoring.coreos.com/v1', 'ServiceMonitor', metadata, {
      spec: { selector: CART_SELECTOR, endpoints: [{ port: 'http' }] },
    }),
    buildForeignObject('networking.istio.io/v1', 'DestinationRule', metadata, {
      spec: { host: 'cart', exportTo: ['.'], trafficPolicy: { tls: { mode: 'ISTIO_MUTUAL' } } },
    }),
    buildForeignObject('security.istio.io/v1', 'AuthorizationPolicy', metadata, {
      spec: { selector: CART_SELECTOR, action: 'ALLOW', rules: [{}] },
    }),
  ];
};

const NEIGHBOURS_DESCRIPTION =
  "another application's Deployment, Service, HPA, NetworkPolicy, PDB, quota, Ingress, ServiceMonitor, Istio policies";
const EXPECTED_BEHAVIOUR = 'ignores the unrelated objects';

const runPromotionWithNeighbours = (context: ClusterCaseContext) =>
  runReleaseCase(context, {
    foreign: buildUnrelatedAppObjects(context.namespace),
    version: '2.0',
    expect: 'promoted',
    behaviour: EXPECTED_BEHAVIOUR,
  });

const runRollbackWithNeighbours = (context: ClusterCaseContext) =>
  runReleaseCase(context, {
    foreign: buildUnrelatedAppObjects(context.namespace),
    version: '2.0-bad',
    expect: 'rolled-back',
    behaviour: EXPECTED_BEHAVIOUR,
  });

/** Objects that are unrelated to the release cause no finding, and are left unchanged. */
export const neighbourCases: readonly ClusterCase[] = [
  { check: '–', name: 'neighbours-good', description: NEIGHBOURS_DESCRIPTION, run: runPromotionWithNeighbours },
  { check: '–', name: 'neighbours-bad', description: NEIGHBOURS_DESCRIPTION, run: runRollbackWithNeighbours },
];
