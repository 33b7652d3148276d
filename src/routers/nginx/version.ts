import { asKind } from '../../kube/objects/built-in.ts';
import { entriesOf } from '../../kube/objects/field-managers.ts';
import { classOf } from '../../kube/objects/nginx-ingress.ts';
import {
  type KubeObject,
  type ObjectRef,
  objectIn,
  objectRef,
  type ResourceKind,
  refText,
} from '../../kube/objects/objects.ts';
import type { Coarser, TrafficRouter } from '../../ports/traffic-router.ts';
import { existingRoutes } from '../base/kinds.ts';
import { quoted } from './ingress.ts';

const INGRESS_CLASS: ResourceKind = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  plural: 'ingressclasses',
};

const classRef = (ingress: KubeObject): ObjectRef | null => {
  const name = classOf(ingress);
  return name === null ? null : objectRef(INGRESS_CLASS, '', name);
};

/** The IngressClasses of the routes: the chart and the manifests of ingress-nginx label theirs with its version. */
export const ingressClasses: NonNullable<TrafficRouter['hints']> = (cache, target) =>
  existingRoutes(cache, target).flatMap(({ object }) => classRef(object) ?? []);

/** Ignores the version label of a class that does not belong to ingress-nginx. */
const versionOf = (ingressClass: KubeObject | null): string | null =>
  ingressClass !== null && asKind('IngressClass', ingressClass).spec?.controller?.includes('ingress-nginx')
    ? (ingressClass.metadata.labels?.['app.kubernetes.io/version'] ?? null)
    : null;

/** https://github.com/kubernetes/ingress-nginx/blob/main/changelog/controller-1.7.0.md (#9729) */
const readsTotal = (version: string): boolean => {
  const [, major = 0, minor = 0] = (/^v?(\d+)\.(\d+)/.exec(version) ?? []).map(Number);
  return major > 1 || (major === 1 && minor >= 7);
};

/** Whoever serves an Ingress writes its address, under the name of its program. */
const isServedBy =
  (program: string) =>
  (ingress: KubeObject): boolean => {
    const writers = entriesOf(ingress).filter(({ owns }) => owns(['f:status', 'f:loadBalancer']));
    return writers.length > 0 && writers.every(({ manager }) => manager === program);
  };

/** It reads the total in every version that reads canary Ingresses (3.7: pkg/provider/kubernetes/ingress-nginx/build.go). */
export const isOfTraefik = isServedBy('traefik');

/** The name of its program (kubernetes/ingress-nginx, rootfs/Dockerfile). */
export const isOfIngressNginx = isServedBy('nginx-ingress-controller');

const ADVICE =
  'use whole percentages, or set `allow: canary-weight-total` if the controller is Traefik or ingress-nginx 1.7.0 or newer';

const coarse = (known: string): Coarser => ({
  granularity: 100,
  why: `ingress-nginx before 1.7.0 reads tenths of a percent as whole percents, and ${known}`,
  advice: ADVICE,
  allow: 'canary-weight-total',
});

/** Tenths are ten times as much to a controller that does not read the total: they need one that is known to. */
export const wholePercents: NonNullable<TrafficRouter['coarser']> = (cache, { routes }) => {
  for (const ref of routes) {
    const ingress = objectIn(cache, ref);
    if (ingress === null || isOfTraefik(ingress)) continue;
    const at = classRef(ingress);
    const version = versionOf(at === null ? null : objectIn(cache, at));
    if (version === null) return coarse(`the controller version for ${refText(ref)} is unknown`);
    if (!readsTotal(version))
      return coarse(`IngressClass ${quoted(at?.name ?? '')} is labelled with version ${quoted(version)}`);
  }
  return null;
};
