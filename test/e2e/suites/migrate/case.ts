import type { KubeObject } from '../../harness/json.ts';
import { deployment } from '../../harness/objects.ts';

export const APP = 'checkout';
export const STABLE = '1.0';

export interface Case {
  readonly name: string;
  readonly engine: 'flagger' | 'argo';
  readonly objects: (namespace: string) => readonly object[];
  readonly isOfIstio?: true;
  /**
   * Set if the printed workflow runs only as a plan. It would update stable in place, which loses requests with pods
   * that stop at once.
   */
  readonly byPods?: true;
  /** The objects that must remain in the namespace afterwards, in addition to the Deployment and its Service. */
  readonly left: readonly string[];
}

export const objectOf = (apiVersion: string, kind: string, namespace: string, spec: object, name = APP): object => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec,
});

/**
 * Builds a Deployment whose pods start slowly and stop as soon as they are deleted, so that any step in the wrong order
 * loses requests.
 */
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

/** Builds the success rate query that the Flagger and Argo Rollouts cases share. */
export const successOf = (pods: string, window: string): string =>
  `sum(rate(http_requests_total{${pods},code!~"5.."}[${window}])) / sum(rate(http_requests_total{${pods}}[${window}]))`;
