// Detects Traefik routes that would share one load balancer once the canary is added.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import {
  BALANCER_CONFLICT_ADVICE,
  isSameTraefikPort,
  listDifferingBalancerSettings,
} from '../../../base/kube/traefik-balancers.ts';
import type { Target } from '../../../base/model/target.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { type CheckContext, getListedObjects } from '../define-rule.ts';
import { defineResourceKind, reportPolicyMismatch } from './mismatch.ts';

const defineTraefikKind = (kind: string, plural: string): ResourceKind =>
  defineResourceKind('traefik.io/v1alpha1', kind, plural);
const INGRESS_ROUTE = defineTraefikKind('IngressRoute', 'ingressroutes');
const TRAEFIK_SERVICE = defineTraefikKind('TraefikService', 'traefikservices');

const listServicesPerRoute = ({ spec }: KubeObject): readonly (readonly unknown[])[] =>
  asArray(asRecord(spec)['routes']).map((route) => asArray(asRecord(route)['services']));

/**
 * Lists the backends whose load balancer Traefik names after the Service and port, so that other objects may share it.
 * These are all backends of a TraefikService, and those of IngressRoute rules with several backends.
 */
const listBackendsWithSharedLoadBalancer = (object: KubeObject): readonly unknown[] => {
  if (object.kind === INGRESS_ROUTE.kind)
    return listServicesPerRoute(object)
      .filter(({ length }) => length > 1)
      .flat();
  const { weighted, highestRandomWeight, mirroring, failover } = asRecord(object['spec']);
  const { service, fallback } = asRecord(failover);
  return [
    ...[weighted, highestRandomWeight].flatMap((form) => asArray(asRecord(form)['services'])),
    ...[mirroring, ...asArray(asRecord(mirroring)['mirrors']), service, fallback],
  ];
};

/**
 * Lists the backends of an IngressRoute that are alone in their route. Once the canary is added as a second backend,
 * Traefik names their load balancer after the Service and port, and other objects may then share it.
 */
const listBackendsOfSingleServiceRoutes = (object: KubeObject): readonly unknown[] =>
  listServicesPerRoute(object)
    .filter(({ length }) => length === 1)
    .flat();

const selectStableServiceEntries = (
  entries: readonly unknown[],
  { service, namespace }: Target,
): readonly UnknownRecord[] =>
  entries
    .filter(isRecord)
    .filter(
      ({ kind, name, namespace: entryNamespace }) =>
        name === service &&
        (asString(kind) || 'Service') === 'Service' &&
        (asString(entryNamespace) || namespace) === namespace,
    )
    // The mirroring fields configure the TraefikService rather than the load balancer of its backend Service, so they
    // are ignored when backend settings are compared.
    .map((entry) => ({ ...entry, mirrors: null, mirrorBody: null, maxBodySize: null, percent: null }));

/**
 * Reports Traefik objects that would share a load balancer despite different settings. In a route with several
 * services, Traefik names the balancer `NAMESPACE-SERVICE-PORT`, and the last object that defines it wins
 * (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go: buildServicesLB,
 * fullServiceName).
 */
export const checkTraefikSharedBalancers = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const rolloutRoutes = target.routes
    .filter(({ kind, apiVersion }) => kind === INGRESS_ROUTE.kind && apiVersion === INGRESS_ROUTE.apiVersion)
    .flatMap((ref) => cache.get(ref) ?? []);
  const isRolloutRoute = ({ kind, metadata }: KubeObject): boolean =>
    kind === INGRESS_ROUTE.kind && rolloutRoutes.some((route) => route.metadata.name === metadata.name);
  const traefikObjects = [INGRESS_ROUTE, TRAEFIK_SERVICE].flatMap((type) => getListedObjects(context, type));
  for (const route of rolloutRoutes) {
    const soleEntries = selectStableServiceEntries(listBackendsOfSingleServiceRoutes(route), target);
    for (const other of traefikObjects) {
      if (other.kind === route.kind && other.metadata.name === route.metadata.name) continue;
      const otherEntries = [...listBackendsWithSharedLoadBalancer(other)];
      if (isRolloutRoute(other)) otherEntries.push(...listBackendsOfSingleServiceRoutes(other));
      const otherStableEntries = selectStableServiceEntries(otherEntries, target);
      const fields = soleEntries.flatMap((soleEntry) =>
        otherStableEntries
          .filter((entry) => isSameTraefikPort(soleEntry, entry))
          .flatMap((entry) => listDifferingBalancerSettings(soleEntry, entry)),
      );
      if (fields.length === 0) continue;
      reportPolicyMismatch(report, 'traefik-shared-balancer', target, {
        kind: other.kind,
        name: other.metadata.name,
        difference: `reaches Service ${target.service} with a different ${[...new Set(fields)].join(', ')} than IngressRoute ${route.metadata.name}`,
        consequence: "during the rollout, Traefik would apply one route's settings to both",
        advice: BALANCER_CONFLICT_ADVICE,
      });
    }
  }
};
