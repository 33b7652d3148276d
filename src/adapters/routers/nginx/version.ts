import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { listFieldManagers } from '../../../base/kube/field-managers.ts';
import { readIngressClass } from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import type { GranularityLimit, TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { truncateIngressText } from './ingress.ts';

const INGRESS_CLASS: ResourceKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  plural: 'ingressclasses',
};

const buildIngressClassRef = (ingress: KubeObject): ObjectRef | null => {
  const name = readIngressClass(ingress);
  return name === null ? null : createObjectRef(INGRESS_CLASS, '', name);
};

/**
 * Lists the routes' IngressClasses, because ingress-nginx's chart and manifests label its IngressClass with the
 * controller version.
 */
export const listIngressClassRefs: NonNullable<TrafficRouter['listGranularityReads']> = (cache, target) =>
  listExistingRoutes(cache, target).flatMap(({ object }) => buildIngressClassRef(object) ?? []);

/**
 * Reads the controller version from an IngressClass's label. Returns null if the class does not belong to
 * ingress-nginx.
 */
const readIngressNginxVersion = (ingressClass: KubeObject | null): string | null =>
  ingressClass !== null && asBuiltInKind('IngressClass', ingressClass).spec?.controller?.includes('ingress-nginx')
    ? (ingressClass.metadata.labels?.['app.kubernetes.io/version'] ?? null)
    : null;

/**
 * Ingress-nginx supports `canary-weight-total` from version 1.7.0:
 * https://github.com/kubernetes/ingress-nginx/blob/main/changelog/controller-1.7.0.md (#9729)
 */
const supportsCanaryWeightTotal = (version: string): boolean => {
  const [, major = 0, minor = 0] = (/^v?(\d+)\.(\d+)/.exec(version) ?? []).map(Number);
  return major > 1 || (major === 1 && minor >= 7);
};

/**
 * Identifies an Ingress's controller by the field manager of `status.loadBalancer`. A controller writes that field
 * under the name of its executable.
 */
const createIngressControllerPredicate =
  (managerName: string) =>
  (ingress: KubeObject): boolean => {
    const writers = listFieldManagers(ingress).filter(({ owns }) => owns(['f:status', 'f:loadBalancer']));
    return writers.length > 0 && writers.every(({ manager }) => manager === managerName);
  };

/**
 * Traefik supports `canary-weight-total` in every version that supports canary Ingresses (3.7:
 * pkg/provider/kubernetes/ingress-nginx/build.go).
 */
export const isServedByTraefik = createIngressControllerPredicate('traefik');

/** The field manager of ingress-nginx is the name of its executable (kubernetes/ingress-nginx, rootfs/Dockerfile). */
export const isServedByIngressNginx = createIngressControllerPredicate('nginx-ingress-controller');

const WHOLE_PERCENT_ADVICE =
  'use whole percentages, or set `allow: canary-weight-total` if the controller is Traefik or ingress-nginx 1.7.0 or newer';

const createWholePercentLimit = (versionClause: string): GranularityLimit => ({
  granularity: 100,
  explanation: `ingress-nginx before 1.7.0 reads tenths of a percent as whole percents, and ${versionClause}`,
  advice: WHOLE_PERCENT_ADVICE,
  allowEntry: 'canary-weight-total',
});

/**
 * Limits weights to whole percentages unless the controller is known to support `canary-weight-total`. A controller
 * that ignores the annotation would send the canary ten times the intended traffic.
 */
export const findNginxGranularityLimit: NonNullable<TrafficRouter['findGranularityLimit']> = (cache, { routes }) => {
  for (const ref of routes) {
    const ingress = cache.get(ref);
    if (ingress === null || isServedByTraefik(ingress)) continue;
    const ingressClassRef = buildIngressClassRef(ingress);
    const version = readIngressNginxVersion(ingressClassRef === null ? null : cache.get(ingressClassRef));
    if (version === null)
      return createWholePercentLimit(`the controller version for ${formatObjectRef(ref)} is unknown`);
    if (!supportsCanaryWeightTotal(version))
      return createWholePercentLimit(
        `IngressClass ${truncateIngressText(ingressClassRef?.name ?? '')} is labelled with version ${truncateIngressText(version)}`,
      );
  }
  return null;
};
