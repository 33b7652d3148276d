import type { KubeObject } from '../../harness/json.ts';
import { buildAppDeployment } from '../../harness/objects.ts';
import { INGRESS_NGINX_CLASS } from '../../stack/routers/ingress-nginx.ts';

export const MIGRATED_APP = 'checkout';
export const MIGRATED_APP_VERSION = '1.0';

export interface MigrationCase {
  readonly name: string;
  readonly engine: 'flagger' | 'argo';
  readonly objects: (namespace: string) => readonly object[];
  /** The proxy that serves the route. The default is Traefik. */
  readonly dataPlane?: 'istio' | 'ingress-nginx';
  /**
   * Set if the printed workflow runs only as a plan. It would update stable in place, which loses requests with pods
   * that stop at once.
   */
  readonly byPods?: true;
  /** The objects that must remain in the namespace afterwards, in addition to the Deployment and its Service. */
  readonly remainingObjects: readonly string[];
}

export const buildObjectWithSpec = (
  apiVersion: string,
  kind: string,
  namespace: string,
  spec: object,
  name = MIGRATED_APP,
): object => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec,
});

/**
 * Builds a Deployment whose pods start slowly and stop as soon as they are deleted, so that any step in the wrong order
 * loses requests.
 */
export const buildFragileDeployment = (namespace: string): KubeObject =>
  buildAppDeployment({
    namespace,
    name: MIGRATED_APP,
    version: MIGRATED_APP_VERSION,
    podAnnotations: { 'farm/drain': '0s', 'farm/start-delay': '3s' },
  });

export const buildMigrationHpa = (namespace: string, apiVersion: string, kind: string): object =>
  buildObjectWithSpec('autoscaling/v2', 'HorizontalPodAutoscaler', namespace, {
    scaleTargetRef: { apiVersion, kind, name: MIGRATED_APP },
    minReplicas: 2,
    maxReplicas: 6,
  });

export const buildMigrationIngress = (namespace: string): object =>
  buildObjectWithSpec('networking.k8s.io/v1', 'Ingress', namespace, {
    ingressClassName: INGRESS_NGINX_CLASS,
    rules: [
      {
        host: `${namespace}.example`,
        http: {
          paths: [
            { path: '/', pathType: 'Prefix', backend: { service: { name: MIGRATED_APP, port: { number: 80 } } } },
          ],
        },
      },
    ],
  });

export const buildMigrationIngressRoute = (namespace: string): object =>
  buildObjectWithSpec('traefik.io/v1alpha1', 'IngressRoute', namespace, {
    entryPoints: ['web'],
    routes: [
      {
        kind: 'Rule',
        match: `Host(\`${namespace}.example\`)`,
        services: [{ kind: 'TraefikService', name: MIGRATED_APP }],
      },
    ],
  });

/** Builds the success rate query that the Flagger and Argo Rollouts cases share. */
export const buildSuccessRateQuery = (pods: string, window: string): string =>
  `sum(rate(http_requests_total{${pods},code!~"5.."}[${window}])) / sum(rate(http_requests_total{${pods}}[${window}]))`;
