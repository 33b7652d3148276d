import type { KubeObject } from '../../harness/json.ts';
import { deployment } from '../../harness/objects.ts';

export const APP = 'checkout';
export const STABLE = '1.0';

export interface Case {
  readonly name: string;
  readonly engine: 'flagger' | 'argo';
  readonly objects: (namespace: string) => readonly object[];
  readonly isOfIstio?: true;
  /** Stable would be updated in place, which pods that stop at once do not bear: the workflow is run as a plan only. */
  readonly byPods?: true;
  /** What the namespace has afterwards, beside the Deployment and its Service. */
  readonly left: readonly string[];
}

export const objectOf = (apiVersion: string, kind: string, namespace: string, spec: object, name = APP): object => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec,
});

/** Its pods start slowly, and stop the moment that they are deleted: any move out of order loses requests. */
export const appIn = (namespace: string): KubeObject =>
  deployment({
    namespace,
    name: APP,
    version: STABLE,
    podAnnotations: { 'farm/drain': '0s', 'farm/start-delay': '3s' },
  });

export const autoscaler = (namespace: string, apiVersion: string, kind: string): object =>
  objectOf('autoscaling/v2', 'HorizontalPodAutoscaler', namespace, {
    scaleTargetRef: { apiVersion, kind, name: APP },
    minReplicas: 2,
    maxReplicas: 6,
  });

export const ingress = (namespace: string): object =>
  objectOf('networking.k8s.io/v1', 'Ingress', namespace, {
    ingressClassName: 'nginx',
    rules: [
      {
        host: `${namespace}.example`,
        http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: APP, port: { number: 80 } } } }] },
      },
    ],
  });

export const ingressRoute = (namespace: string): object =>
  objectOf('traefik.io/v1alpha1', 'IngressRoute', namespace, {
    entryPoints: ['web'],
    routes: [
      { kind: 'Rule', match: `Host(\`${namespace}.example\`)`, services: [{ kind: 'TraefikService', name: APP }] },
    ],
  });

/** The share of successes, as queries for both engines have it. */
export const successOf = (pods: string, window: string): string =>
  `sum(rate(http_requests_total{${pods},code!~"5.."}[${window}])) / sum(rate(http_requests_total{${pods}}[${window}]))`;
