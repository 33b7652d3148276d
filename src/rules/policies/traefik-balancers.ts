import type { Finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import { APART, differingSettings, isSamePort } from '../../kube/objects/traefik-balancers.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { mismatch } from './mismatch.ts';

const kindOf = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'traefik.io/v1alpha1', kind, plural });
const INGRESS_ROUTE = kindOf('IngressRoute', 'ingressroutes');
const TRAEFIK_SERVICE = kindOf('TraefikService', 'traefikservices');

const listsIn = ({ spec }: KubeObject): readonly (readonly unknown[])[] =>
  listOf(fieldsOf(spec)['routes']).map((route) => listOf(fieldsOf(route)['services']));

/** Entries that are called after their Service and port: all of a TraefikService, and those of a route with several. */
const sharedIn = (object: KubeObject): readonly unknown[] => {
  if (object.kind === INGRESS_ROUTE.kind)
    return listsIn(object)
      .filter(({ length }) => length > 1)
      .flat();
  const { weighted, highestRandomWeight, mirroring, failover } = fieldsOf(object['spec']);
  const { service, fallback } = fieldsOf(failover);
  return [
    ...[weighted, highestRandomWeight].flatMap((form) => listOf(fieldsOf(form)['services'])),
    ...[mirroring, ...listOf(fieldsOf(mirroring)['mirrors']), service, fallback],
  ];
};

/** Entries that are alone in their route, and get a name that others may have with the canary. */
const aloneIn = (object: KubeObject): readonly unknown[] =>
  listsIn(object)
    .filter(({ length }) => length === 1)
    .flat();

const toStable = (entries: readonly unknown[], { service, namespace }: Target): readonly Fields[] =>
  entries
    .filter(isFields)
    .filter(
      ({ kind, name, namespace: other }) =>
        name === service && (textOf(kind) || 'Service') === 'Service' && (textOf(other) || namespace) === namespace,
    )
    // What a mirroring TraefikService says beside its own Service.
    .map((entry) => ({ ...entry, mirrors: null, mirrorBody: null, maxBodySize: null, percent: null }));

/**
 * The name of a balancer is `NAMESPACE-SERVICE-PORT` wherever it is not alone in its route, and the last object that makes one
 * wins (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go: buildServicesLB, fullServiceName).
 */
export const findSharedBalancers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const named = target.routes
    .filter(({ kind, apiVersion }) => kind === INGRESS_ROUTE.kind && apiVersion === INGRESS_ROUTE.apiVersion)
    .flatMap((ref) => objectIn(cache, ref) ?? []);
  const isNamed = ({ kind, metadata }: KubeObject): boolean =>
    kind === INGRESS_ROUTE.kind && named.some((route) => route.metadata.name === metadata.name);
  const others = [INGRESS_ROUTE, TRAEFIK_SERVICE].flatMap((type) => listIn(cache, listRef(type, target.namespace)));
  return named.flatMap((route) => {
    const alone = toStable(aloneIn(route), target);
    const siblings = others.filter(
      ({ kind, metadata }) => kind !== route.kind || metadata.name !== route.metadata.name,
    );
    return siblings.flatMap((other) => {
      const entries = toStable([...sharedIn(other), ...(isNamed(other) ? aloneIn(other) : [])], target);
      const fields = alone.flatMap((one) =>
        entries.filter((entry) => isSamePort(one, entry)).flatMap((entry) => differingSettings(one, entry)),
      );
      if (fields.length === 0) return [];
      return [
        mismatch('traefik-shared-balancer', target, {
          kind: other.kind,
          name: other.metadata.name,
          fact: `reaches Service ${target.service} with another ${[...new Set(fields)].join(', ')} than IngressRoute ${route.metadata.name}`,
          consequence: 'beside the canary, Traefik would take the settings of one of them for both',
          advice: APART,
        }),
      ];
    });
  });
};
