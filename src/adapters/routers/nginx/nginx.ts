import {
  getIngressAnnotations,
  isNginxAnnotationTrue,
  isNginxCanaryIngress,
  NGINX_ANNOTATION_PREFIX,
  readIngressClass,
  readNginxAnnotation,
  toNginxAnnotationPointer,
} from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { createIngressKind } from '../base/ingress.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { withPreviewFields } from '../base/preview/fields.ts';
import type { RouteFieldValue, SiblingRouteAdapter } from '../base/sibling/adapter.ts';
import { createSiblingRouter } from '../base/sibling/router.ts';
import { INGRESS_NGINX_DATA_PLANE } from '../data-planes/ingress-nginx.ts';
import { checkNginxIngress } from './check.ts';
import { describeOtherClass, guessController, hasF5Annotations, isNginxCompatibleIngress } from './controller.ts';
import {
  copyIngressRulesForService,
  getDefaultBackendService,
  getIngressClassFieldsForCopy,
  listClassFieldsForCanaryIngress,
  listIngressServiceNames,
  listStableIngressPathSignatures,
  sharesNginxUpstream,
  truncateIngressText,
} from './ingress.ts';
import { nginxPreviewFields } from './preview.ts';
import { buildCanaryAffinityField, listAffinityRollbackFields, withStickyIngressCookie } from './sticky.ts';
import { findNginxGranularityLimit, isServedByTraefik, listIngressClassRefs } from './version.ts';

const WEIGHT_TOTAL_FOR_TENTHS = 1000;

/**
 * The annotations that ingress-nginx reads from the canary Ingress to create the canary's upstream (controller.go,
 * createUpstreams). `backend-protocol` is included because forks of ingress-nginx read it too. All other settings
 * belong to the NGINX location, and come from the user's Ingress.
 */
const UPSTREAM_ANNOTATIONS = ['load-balance', 'upstream-hash-by', 'service-upstream', 'backend-protocol'];

/**
 * These annotations make external-dns skip the canary Ingress. Otherwise it would create DNS records for its hosts,
 * with whatever target it has. https://kubernetes-sigs.github.io/external-dns/latest/docs/annotations/annotations/
 */
const EXTERNAL_DNS_OPT_OUT = {
  'external-dns.alpha.kubernetes.io/controller': 'canary-rollout',
  'external-dns.kubernetes.io/controller': 'canary-rollout',
};

const buildCanaryIngressAnnotations = (object: KubeObject): Readonly<Record<string, string>> => ({
  ...Object.fromEntries(
    Object.entries(getIngressAnnotations(object)).filter(([key]) =>
      UPSTREAM_ANNOTATIONS.some((name) => key === `${NGINX_ANNOTATION_PREFIX}${name}`),
    ),
  ),
  ...EXTERNAL_DNS_OPT_OUT,
  ...getIngressClassFieldsForCopy(object).annotations,
});

/**
 * An upstream that hashes by subsets keeps the weight that it was created with (v1.15.1,
 * rootfs/etc/nginx/lua/balancer/chashsubset.lua, sync). A weight therefore takes effect only if the canary Ingress
 * lacks this annotation.
 */
const NO_SUBSET_HASHING: RouteFieldValue = [toNginxAnnotationPointer('upstream-hash-by-subset'), null];

/**
 * `canary-weight-total` is written only for tenths of a percent. Before 1.7.0, ingress-nginx ignores it in rules and
 * reads every weight as a whole percentage
 * (https://github.com/kubernetes/ingress-nginx/blob/main/changelog/controller-1.7.0.md, #9729).
 */
const buildCanaryWeightFields: SiblingRouteAdapter['buildWeightFields'] = (share, target) => {
  const isWholePercent = share % 100 === 0;
  return [
    buildCanaryAffinityField(share, target),
    NO_SUBSET_HASHING,
    [toNginxAnnotationPointer('canary'), 'true'],
    [toNginxAnnotationPointer('canary-weight-total'), isWholePercent ? null : String(WEIGHT_TOTAL_FOR_TENTHS)],
    [toNginxAnnotationPointer('canary-weight'), String(isWholePercent ? share / 100 : share / 10)],
  ];
};

/** Reads the canary's share from its Ingress, taking `canary-weight-total` into account. */
const readCanaryIngressWeight: SiblingRouteAdapter['readCanaryWeight'] = (object) => {
  const weight = readNginxAnnotation(object, 'canary-weight') ?? '';
  const total = readNginxAnnotation(object, 'canary-weight-total');
  const hasSupportedAnnotations =
    isNginxAnnotationTrue(object, 'canary') && [null, '100', String(WEIGHT_TOTAL_FOR_TENTHS)].includes(total);
  if (!hasSupportedAnnotations || !/^\d{1,4}$/.test(weight)) return null;
  return Number(weight) * (total === String(WEIGHT_TOTAL_FOR_TENTHS) ? 10 : 100);
};

/**
 * The canary Ingress deliberately names a TLS Secret that does not exist, so that Traefik 3.5 and 3.6 skip it. Those
 * versions serve ingress-nginx Ingresses but ignore canary annotations, so the canary would get all of the traffic or
 * none. Controllers with canary support ignore a canary Ingress's certificate.
 *
 * Sources: Traefik's pkg/provider/kubernetes/ingress-nginx (3.6.24: kubernetes.go, loadCertificates; 3.7.9: build.go),
 * and ingress-nginx v1.15.1 (controller.go, createServers).
 */
const NONEXISTENT_CERTIFICATE = [{ secretName: 'canary-rollout-none' }];

/**
 * Returns true for a canary Ingress that gets no requests, because it has weight 0 and neither a header nor a cookie
 * rule.
 */
const isIdleCanaryIngress = (object: KubeObject): boolean =>
  isNginxAnnotationTrue(object, 'canary') &&
  ['canary-by-header', 'canary-by-cookie'].every((key) => readNginxAnnotation(object, key) === null) &&
  Number(readNginxAnnotation(object, 'canary-weight') ?? 0) === 0;

/**
 * The adapter for the canary annotations of ingress-nginx, which Traefik's provider also reads
 * (pkg/provider/kubernetes/ingress-nginx/build.go). Certificates come from the user's Ingress.
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#canary
 */
const nginxIngressAdapter: SiblingRouteAdapter = {
  kind: createIngressKind('nginx'),
  weightTotal: WEIGHT_TOTAL_FOR_TENTHS,
  maxNameLength: 253,
  handlesObject: isNginxCompatibleIngress,
  needsOtherRoutes: true,
  findLocations: (object, _namespace, service) => listStableIngressPathSignatures(object, service),
  listBackends: listIngressServiceNames,
  routesToService: (object, { name }) => {
    if (isIdleCanaryIngress(object)) return false;
    return getDefaultBackendService(object) === name ? true : null;
  },
  buildCanaryRoute: (object, { service, canaryService }) => ({
    labels: buildLabelsForCanaryObject(object),
    annotations: buildCanaryIngressAnnotations(object),
    fields: {
      spec: {
        ...(getIngressClassFieldsForCopy(object).spec as object),
        tls: NONEXISTENT_CERTIFICATE,
        rules: copyIngressRulesForService(object, service, canaryService),
      },
    },
  }),
  listSharedFields: listClassFieldsForCanaryIngress,
  weightPointer: toNginxAnnotationPointer('canary-weight'),
  zeroWeight: '0',
  listRollbackFields: listAffinityRollbackFields,
  buildWeightFields: buildCanaryWeightFields,
  readCanaryWeight: readCanaryIngressWeight,
  weightField: `metadata.annotations[${NGINX_ANNOTATION_PREFIX}canary-weight]`,
  check: checkNginxIngress,
};

const describeUnsupportedIngress: NonNullable<TrafficRouter['explainUnusableRoute']> = (object) => {
  if (hasF5Annotations(object))
    return {
      whose: 'has annotations of the F5 NGINX Ingress Controller, which does not support canary Ingresses',
      wayOut: 'use a VirtualServer (`route: virtualserver/NAME`)',
    };
  if (isNginxCanaryIngress(object))
    return {
      whose: `is itself a canary Ingress (annotation ${NGINX_ANNOTATION_PREFIX}canary)`,
      wayOut: "route the host's main Ingress to the Service, and delete this one",
    };
  const otherController = describeOtherClass(object);
  if (otherController !== null)
    return {
      whose: `${otherController.clause} does not support ingress-nginx canary annotations`,
      wayOut: otherController.advice,
    };
  const hint = guessController(object);
  if (hint !== null)
    return {
      whose: `has no class, and its annotation ${truncateIngressText(hint.key)} belongs to a controller without canary Ingress support`,
      wayOut: hint.advice,
    };
  const name = readIngressClass(object);
  if (name === null) return null;
  return {
    whose: `has class ${truncateIngressText(name)}, which does not identify its controller`,
    wayOut: `if the controller is ingress-nginx or supports its annotations, set \`route: nginx/${object.metadata.name}\``,
  };
};

const nginxSiblingRouter = createSiblingRouter({
  name: 'nginx',
  title: 'Ingress with the canary annotations of ingress-nginx',
  dataPlanes: [INGRESS_NGINX_DATA_PLANE],
  adapter: nginxIngressAdapter,
  // Ingress-nginx syncs at most every 3.3s (--sync-rate-limit 0.3), and a worker reads its backends up to 1s later
  // (balancer.lua).
  settleMs: 10_000,
  writtenFields: [
    'a canary Ingress (`checkout-canary`) with the rules that route to the Service',
    'its annotation `nginx.ingress.kubernetes.io/canary-weight`',
  ],
});

/**
 * Traefik's ingress-nginx provider does not need a ready stable pod, because it builds one weighted service from both
 * backends (3.7: pkg/provider/kubernetes/ingress-nginx/translator.go).
 */
const adjustCapabilitiesForTraefik: NonNullable<TrafficRouter['narrowCapabilities']> = (
  capabilities,
  cache,
  target,
) => {
  const isTraefik = listExistingRoutes(cache, target).every(({ object }) => isServedByTraefik(object));
  const { readyStableRequirement: _ofIngressNginx, ...withoutRequirement } = capabilities;
  return isTraefik ? withoutRequirement : capabilities;
};

const routerWithPreview = withPreviewFields(nginxSiblingRouter, nginxPreviewFields);

/**
 * The router for Ingresses with ingress-nginx's canary annotations. It works with ingress-nginx, its forks, and
 * Traefik's ingress-nginx provider.
 */
export const nginxRouter: TrafficRouter = {
  ...withStickyIngressCookie(routerWithPreview),
  narrowCapabilities: adjustCapabilitiesForTraefik,
  listGranularityReads: listIngressClassRefs,
  findGranularityLimit: findNginxGranularityLimit,
  sharesSplit: sharesNginxUpstream,
  explainUnusableRoute: describeUnsupportedIngress,
};
