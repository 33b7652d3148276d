import type { ReportFinding } from '../../base/findings/finding.ts';
import { findStatusCondition, isConditionTrue } from '../../base/kube/conditions.ts';
import { JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../base/util/shape.ts';
import { ok, problem } from '../../base/util/units.ts';
import { aboutRoute } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import { formatControllerMessage, truncateQuotedText } from './base/status.ts';
import type {
  Backend,
  RouteAdapter,
  RouteCheck,
  RouteRule,
  ServiceNames,
  WeightedRoute,
} from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  classifyBackend,
  parseBackendList,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { cloneWith } from './base/weighted/write-backends.ts';
import { OPENSHIFT_DATA_PLANE } from './data-planes/others.ts';

const DISABLE_COOKIES_ANNOTATION = 'haproxy.router.openshift.io/disable_cookies';
const BALANCE_ANNOTATION = 'haproxy.router.openshift.io/balance';
const BALANCE_ALGORITHMS = ['roundrobin', 'leastconn', 'source', 'random'];

interface RouteTargetReference {
  readonly kind?: string;
  readonly name?: string;
}

interface OpenShiftRouteSpec {
  readonly host?: string;
  readonly path?: string;
  readonly to?: RouteTargetReference;
  readonly alternateBackends?: readonly RouteTargetReference[];
  readonly tls?: { readonly termination?: string; readonly destinationCACertificate?: string };
}

interface RouteIngress {
  readonly routerName?: string;
}

interface OpenShiftRouteStatus {
  readonly ingress?: readonly RouteIngress[];
}

const getOpenShiftRouteSpec = (object: KubeObject): OpenShiftRouteSpec => asRecord(object['spec']);

interface RouterAdmission {
  readonly router: string;
  readonly admittedCondition: UnknownRecord | null;
}

/**
 * Lists the `Admitted` condition from each OpenShift router that reports on the Route. These conditions have no
 * generation.
 */
const listRouterAdmissions = ({ object }: WeightedRoute): readonly RouterAdmission[] => {
  const status: OpenShiftRouteStatus = asRecord(object['status']);
  const ingresses: readonly RouteIngress[] = asArray(status.ingress).map(asRecord);
  return ingresses.map((ingress) => ({
    router: truncateQuotedText(ingress.routerName ?? '?'),
    admittedCondition: findStatusCondition(ingress, 'Admitted'),
  }));
};

const formatNotAdmittedMessage = (route: WeightedRoute, { router, admittedCondition }: RouterAdmission): string => {
  const detail = formatControllerMessage(admittedCondition ?? {});
  return `router ${router} has not admitted ${formatObjectRef(route.ref)}${detail === '' ? '' : `: ${detail}`}`;
};

const checkRouteAdmitted = (route: WeightedRoute, report: ReportFinding): void => {
  const admissions = listRouterAdmissions(route);
  const where = formatObjectRef(route.ref);
  if (admissions.length === 0)
    report('route-not-accepted', { where, message: `no router has admitted ${where}. Check that a router serves it` });
  for (const admission of admissions) {
    if (isConditionTrue(admission.admittedCondition)) continue;
    report('route-not-accepted', { where, message: formatNotAdmittedMessage(route, admission) });
  }
};

/**
 * Without `destinationCACertificate`, the OpenShift router requires each pod to present a certificate for
 * `SERVICE.NAMESPACE.svc`. Canary pods have stable's certificate, so no request would reach them.
 * https://github.com/openshift/router at 4b401a8: pkg/router/template/router.go (VerifyServiceHostname),
 * images/router/haproxy/conf/haproxy-config.template (verifyhost)
 */
const checkReencryptCertificate = (
  route: WeightedRoute,
  { service, canaryService }: ServiceNames,
  report: ReportFinding,
): void => {
  const { tls } = getOpenShiftRouteSpec(route.object);
  if (tls?.termination !== 'reencrypt' || tls.destinationCACertificate) return;
  const text = `: spec.tls uses reencrypt without a destinationCACertificate, so the router requires each pod's certificate to match its Service. Canary pods have the certificate of ${service} instead of ${canaryService} and would be marked down`;
  report('openshift-reencrypt', {
    ...aboutRoute(route, text),
    advice:
      "Set spec.tls.destinationCACertificate to the CA of the pod certificates, which disables the name check. OpenShift's service CA is in the namespace's ConfigMap openshift-service-ca.crt. Or use `route: replicas`, which keeps all pods in one Service.",
    allow: 'reencrypt',
  });
};

/**
 * Reports `balance: leastconn`, under which idle pods get requests in turn regardless of their weights. `leastconn`
 * picks the pod with the fewest open connections, and rotates among pods that are tied
 * (https://docs.haproxy.org/2.8/configuration.html#4.2-balance). Without the annotation, the OpenShift router uses
 * `roundrobin` once two Services have a weight (haproxy-config.template).
 */
const checkLeastconnBalancing = (route: WeightedRoute, report: ReportFinding): void => {
  if (route.object.metadata.annotations?.[BALANCE_ANNOTATION] !== 'leastconn') return;
  const text = `: with the annotation ${BALANCE_ANNOTATION}: leastconn, idle pods get requests in turn regardless of weight. With 3 stable pods, one canary pod would get 25% instead of 5%`;
  report('openshift-leastconn', {
    ...aboutRoute(route, text),
    advice: 'Remove the annotation for the rollout, or set it to roundrobin or random.',
    allow: 'leastconn',
  });
};

const isTlsPassthroughRoute = ({ object }: WeightedRoute): boolean =>
  getOpenShiftRouteSpec(object).tls?.termination === 'passthrough';

const usesSessionCookie = (route: WeightedRoute): boolean =>
  !isTlsPassthroughRoute(route) &&
  !['true', 'TRUE'].includes(route.object.metadata.annotations?.[DISABLE_COOKIES_ANNOTATION] ?? '');

/**
 * Warns about an OpenShift Route that balances by client IP.
 *
 * Passthrough Routes hash consistently, so a weight change moves only its share of clients. Other Routes use HAProxy's
 * default hash, where a different weight total moves most clients to another pod
 * (https://docs.haproxy.org/2.8/configuration.html#4.2-hash-type).
 *
 * Without the `balance` annotation, a passthrough Route balances by client IP while only one Service has a weight. It
 * switches to round robin once there are two (haproxy-config.template, ActiveServiceUnits).
 */
const checkSourceIpBalancing = (route: WeightedRoute, report: ReportFinding): void => {
  const balance = route.object.metadata.annotations?.[BALANCE_ANNOTATION] ?? '';
  if (balance === 'source') {
    let message =
      ': the annotation balance: source picks pods by client IP, so with few clients the canary gets far more or less than its weight';
    let advice = `Use ${BALANCE_ANNOTATION}: roundrobin or random.`;
    if (!isTlsPassthroughRoute(route) && !usesSessionCookie(route)) {
      message += '. Each weight change also moves most clients to a different pod, on stable too';
      advice += ` If pods hold session state, remove ${DISABLE_COOKIES_ANNOTATION} to enable the router's cookie.`;
    }
    report('openshift-source-balance', { ...aboutRoute(route, message), advice });
    return;
  }

  const activeBackends = route.rules.flatMap(({ backends }) => backends).filter(({ weight }) => weight > 0);
  if (!isTlsPassthroughRoute(route) || activeBackends.length > 1 || BALANCE_ALGORITHMS.includes(balance)) return;
  const text =
    ": the router balances by client IP, but switches to round robin while a second Service has a weight. Stable's clients change pods too";
  report('openshift-source-balance', {
    ...aboutRoute(route, text),
    advice: `If pods hold session state, set the annotation ${BALANCE_ANNOTATION}: source. A weight then moves only its share of clients.`,
  });
};

/**
 * OpenShift pins each client to one pod with a cookie, unless cookies are disabled or the Route uses TLS passthrough.
 * https://docs.openshift.com/container-platform/latest/networking/routes/route-configuration.html
 */
const checkSessionAffinity = (route: WeightedRoute, report: ReportFinding): void => {
  if (isTlsPassthroughRoute(route)) {
    report('route-splits-connections', {
      ...aboutRoute(route, ': with passthrough, weights apply to connections, not to requests'),
      advice: 'Open connections stay on their current version.',
    });
    return;
  }
  if (!usesSessionCookie(route)) return;
  const text =
    ': its session cookie pins clients to the pod that served their first request, so only new clients follow the weights';
  report('route-version-affinity', {
    ...aboutRoute(route, text),
    advice: `If the application does not need sticky sessions, set the annotation ${DISABLE_COOKIES_ANNOTATION}: "true". A rollback removes the canary backend, which ends its sessions.`,
    routeAffinity: 'until-backend-removed',
  });
};

const verifyRouteAdmission: NonNullable<RouteAdapter['readStatus']> = (route) => {
  const rejection = listRouterAdmissions(route).find(
    ({ admittedCondition }) => admittedCondition?.['status'] === 'False',
  );
  if (rejection === undefined) return null;
  return { kind: 'refused', code: 'route-not-accepted', reason: formatNotAdmittedMessage(route, rejection) };
};

const checkOpenShiftRoute: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  checkRouteAdmitted(route, report);
  if (isRolloutStarted) return;
  checkReencryptCertificate(route, serviceNames, report);
  checkLeastconnBalancing(route, report);
  checkSessionAffinity(route, report);
  checkSourceIpBalancing(route, report);
};

/** The alias is `openshiftroute`, because `route` is the name of the input and Knative also has a Route kind. */
const OPENSHIFT_ROUTE = createRouteKind('route.openshift.io/v1', 'Route', 'routes', [
  'openshiftroute',
  'openshiftroutes',
]);

/**
 * The OpenShift API defaults an omitted weight to 100:
 * https://docs.openshift.com/container-platform/latest/rest_api/network_apis/route-route-openshift-io-v1.html
 */
const BACKEND_LIST_FORMAT: BackendListFormat = { weightField: 'weight', getDefaultWeight: () => 100 };

const createOpenShiftBackendParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (entry: RouteTargetReference): BackendDescription | null => {
    const name = asString(entry.name);
    if (name === null) return null;
    const isService = !entry.kind || entry.kind === 'Service';
    const service = isService ? { name, namespace, port: null } : null;
    return {
      role: classifyBackend(service, serviceNames),
      name,
      service,
      pairKey: '',
      key: name,
      identityPointers: ['/name'],
    };
  };

const TO_POINTER = '/spec/to';
const ALTERNATES_POINTER = '/spec/alternateBackends';

const parseRouteBackends = (
  spec: OpenShiftRouteSpec,
  namespace: string,
  serviceNames: ServiceNames,
): readonly Backend[] | null => {
  const describeEntry = createOpenShiftBackendParser(namespace, serviceNames);
  const primaryEntries = parseBackendList([spec.to], TO_POINTER, describeEntry, BACKEND_LIST_FORMAT);
  const alternates = parseBackendList(
    spec.alternateBackends ?? [],
    ALTERNATES_POINTER,
    describeEntry,
    BACKEND_LIST_FORMAT,
  );
  if (primaryEntries === null || alternates === null) return null;
  // `spec.to` is a single backend that was parsed as a list of one, so the index is removed from its JSON Pointers.
  const primaryBackends = primaryEntries.map((backend) => {
    const stripListIndex = (path: string): string => path.replace(`${TO_POINTER}/0`, TO_POINTER);
    const identityPreconditions = backend.identityPreconditions.map((test) => ({
      ...test,
      path: stripListIndex(test.path),
    }));
    return {
      ...backend,
      pointer: stripListIndex(backend.pointer),
      weightPointer: stripListIndex(backend.weightPointer),
      identityPreconditions,
    };
  });
  return [...primaryBackends, ...alternates];
};

const parseOpenShiftRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const spec = getOpenShiftRouteSpec(object);
  const backends = parseRouteBackends(spec, object.metadata.namespace ?? serviceNames.namespace, serviceNames);
  if (backends === null) return problem('spec.to and spec.alternateBackends do not name Services with integer weights');
  const rule: RouteRule = {
    index: 0,
    fieldPath: 'spec',
    matchKey: toCanonicalJson([spec.host, spec.path]),
    backends,
    form: null,
  };
  // The OpenShift router keeps only one weight for each Service name, so a Service must not be listed twice.
  const names = backends.map(({ name }) => name);
  const duplicateName = names.find((name, index) => names.indexOf(name) !== index);
  return duplicateName === undefined ? ok([rule]) : problem(`lists Service ${duplicateName} more than once`);
};

const insertCanaryBackend: RouteAdapter['insertCanaryBackend'] = (
  _rule,
  stable,
  { canary },
  { canaryService },
  object,
) => {
  const entry = cloneWith(stable.fields, { name: canaryService, weight: canary });
  return Array.isArray(getOpenShiftRouteSpec(object).alternateBackends)
    ? [JsonPatch.add(`${ALTERNATES_POINTER}/-`, entry)]
    : [JsonPatch.add(ALTERNATES_POINTER, [entry])];
};

/**
 * Removes an entry from a Route's `alternateBackends`. Removing the last entry also removes the list, because the API
 * server does not keep an empty one. The patch tests that the list is empty before removing it, so it fails if another
 * backend was added in the meantime.
 */
const removeAlternateBackend = (object: KubeObject, { pointer }: Backend): readonly PatchOperation[] => {
  const operations = [JsonPatch.remove(pointer)];
  if (getOpenShiftRouteSpec(object).alternateBackends?.length === 1) {
    operations.push(JsonPatch.test(ALTERNATES_POINTER, []), JsonPatch.remove(ALTERNATES_POINTER));
  }
  return operations;
};

/**
 * Removes the canary backend from an OpenShift Route. If an outside edit moved it to `spec.to`, which cannot be
 * removed, stable takes its place there with their combined weight.
 */
const removeRouteBackend: RouteAdapter['removeBackend'] = ({ backends }, backend, object) => {
  if (backend.pointer !== TO_POINTER) return removeAlternateBackend(object, backend);
  const stable = backends.find(({ role }) => role === 'stable');
  if (stable === undefined) return [];
  return [
    JsonPatch.add(TO_POINTER, cloneWith(stable.fields, { weight: stable.weight + backend.weight })),
    ...removeAlternateBackend(object, stable),
  ];
};

const openshiftRouteAdapter: RouteAdapter = {
  kind: OPENSHIFT_ROUTE,
  weightLimits: { relative: { maxWeight: 256, weightTotal: 100 }, maxBackends: 4 },
  // The canary backend is removed at weight 0, because HAProxy would keep sending it the clients that have its cookie.
  allowsZeroWeight: false,
  parseRules: parseOpenShiftRouteRules,
  insertCanaryBackend,
  removeBackend: removeRouteBackend,
  pointBackendAtStable: ({ pointer }, { service }) =>
    service === null ? [] : [JsonPatch.add(`${pointer}/name`, service)],
  check: checkOpenShiftRoute,
  readStatus: verifyRouteAdmission,
  listWrittenFields: ({ backends }, { service, canaryService }, isScaled) => {
    const canaryField = `spec.alternateBackends[${canaryService}]`;
    if (isScaled) return [canaryField, 'spec.to.weight', 'spec.alternateBackends[].weight'];
    const isStablePrimary = backends.some(({ role, pointer }) => role === 'stable' && pointer === TO_POINTER);
    return [canaryField, isStablePrimary ? 'spec.to.weight' : `spec.alternateBackends[${service}].weight`];
  },
};

/** The router for OpenShift Routes, which are served by OpenShift's HAProxy router. */
export const openshiftRouter: TrafficRouter = createWeightedRouter({
  name: 'openshift',
  title: 'OpenShift Route',
  dataPlanes: [OPENSHIFT_DATA_PLANE],
  adapters: [openshiftRouteAdapter],
  // The `Admitted` condition has no generation. It shows that the Route is served, but not with which weight.
  verificationLevel: 'V0',
  // An OpenShift router reloads at most every 5s (RELOAD_INTERVAL), and a cluster may have several routers.
  settleMs: 15_000,
  writtenFields: [
    '`spec.to.weight`',
    '`spec.alternateBackends[].weight`',
    'an entry of `spec.alternateBackends` for the canary',
  ],
});
