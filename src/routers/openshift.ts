import { type Finding, finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import { addAt, type Operation, removeAt, testOf } from '../kube/objects/json-patch.ts';
import { type KubeObject, refText } from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../util/shape.ts';
import { ok, problem } from '../util/units.ts';
import { routeFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { complaint, shortened } from './base/status.ts';
import type { Backend, Dialect, Route, Rule, Sides } from './base/weighted/dialect.ts';
import { copyOf, type Described, type Listing, readEntries, roleOf } from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

const DISABLE_COOKIES_ANNOTATION = 'haproxy.router.openshift.io/disable_cookies';
const BALANCE_ANNOTATION = 'haproxy.router.openshift.io/balance';
const BALANCE_ALGORITHMS = ['roundrobin', 'leastconn', 'source', 'random'];

/**
 * Lists the `Admitted` condition from each OpenShift router that reports on the Route. These conditions have no
 * generation.
 */
const listRouterAdmissions = (route: Route): readonly { readonly router: string; readonly admitted: Fields | null }[] =>
  listOf(fieldsOf(route.object['status'])['ingress']).map((entry) => {
    const router = shortened(textOf(fieldsOf(entry)['routerName']) ?? '?');
    return { router, admitted: conditionOf(entry, 'Admitted') };
  });

const formatNotAdmittedMessage = (route: Route, router: string, admitted: Fields): string => {
  const detail = complaint(admitted);
  return `router ${router} has not admitted ${refText(route.ref)}${detail === '' ? '' : `: ${detail}`}`;
};

const checkRouteAdmitted = (route: Route): readonly Finding[] => {
  const routers = listRouterAdmissions(route);
  const buildNotAcceptedFinding = (message: string): Finding =>
    finding('route-not-accepted', refText(route.ref), message);
  if (routers.length === 0)
    return [buildNotAcceptedFinding(`no router has admitted ${refText(route.ref)}. Check that a router serves it`)];
  return routers.flatMap(({ router, admitted }) =>
    admitted?.['status'] === 'True'
      ? []
      : [buildNotAcceptedFinding(formatNotAdmittedMessage(route, router, admitted ?? {}))],
  );
};

/**
 * Without `destinationCACertificate`, the OpenShift router requires each pod to present a certificate for
 * `SERVICE.NAMESPACE.svc`. Canary pods have stable's certificate, so no request would reach them.
 * https://github.com/openshift/router at 4b401a8: pkg/router/template/router.go (VerifyServiceHostname),
 * images/router/haproxy/conf/haproxy-config.template (verifyhost)
 */
const checkReencryptCertificate = (route: Route, { service, canaryService }: Sides): readonly Finding[] => {
  const { termination, destinationCACertificate } = fieldsOf(fieldsOf(route.object['spec'])['tls']);
  if (termination !== 'reencrypt' || textOf(destinationCACertificate)) return [];
  return [
    routeFinding(
      'openshift-reencrypt',
      route,
      `: spec.tls uses reencrypt without a destinationCACertificate, so the router requires each pod's certificate to match its Service. Canary pods have the certificate of ${service} instead of ${canaryService} and would be marked down`,
      "Set spec.tls.destinationCACertificate to the CA of the pod certificates, which disables the name check. OpenShift's service CA is in the namespace's ConfigMap openshift-service-ca.crt. Or use `route: replicas`, which keeps all pods in one Service.",
      { allow: 'reencrypt' },
    ),
  ];
};

/**
 * The `balance` annotation overrides `roundrobin`, which the router otherwise uses once two Services have a weight
 * (haproxy-config.template). `leastconn` picks the pod with the fewest open connections, and rotates among pods that
 * are tied: https://docs.haproxy.org/2.8/configuration.html#4.2-balance
 */
const checkLeastconnBalancing = (route: Route): readonly Finding[] => {
  if (route.object.metadata.annotations?.[BALANCE_ANNOTATION] !== 'leastconn') return [];
  return [
    routeFinding(
      'openshift-leastconn',
      route,
      `: with the annotation ${BALANCE_ANNOTATION}: leastconn, idle pods get requests in turn regardless of weight. With 3 stable pods, one canary pod would get 25% instead of 5%`,
      'Remove the annotation for the rollout, or set it to roundrobin or random.',
      { allow: 'leastconn' },
    ),
  ];
};

const isTlsPassthroughRoute = ({ object }: Route): boolean =>
  fieldsOf(fieldsOf(object['spec'])['tls'])['termination'] === 'passthrough';

const usesSessionCookie = (route: Route): boolean =>
  !isTlsPassthroughRoute(route) &&
  !['true', 'TRUE'].includes(route.object.metadata.annotations?.[DISABLE_COOKIES_ANNOTATION] ?? '');

/**
 * Checks balancing by client IP. Passthrough Routes hash consistently, so a weight change moves only its share of
 * clients. Other Routes use HAProxy's default hash, where a different weight total moves most clients to another pod
 * (https://docs.haproxy.org/2.8/configuration.html#4.2-hash-type).
 *
 * Without the annotation, passthrough balances by client IP while only one Service has a weight, and by round robin
 * once there are two (haproxy-config.template, ActiveServiceUnits).
 */
const checkSourceIpBalancing = (route: Route): readonly Finding[] => {
  const hasSingleActiveBackend =
    route.rules.flatMap(({ backends }) => backends).filter(({ weight }) => weight > 0).length < 2;
  const balance = route.object.metadata.annotations?.[BALANCE_ANNOTATION] ?? '';
  if (balance === 'source') {
    const podChangeNote =
      isTlsPassthroughRoute(route) || usesSessionCookie(route)
        ? ''
        : '. Each weight change also moves most clients to a different pod, on stable too';
    return [
      routeFinding(
        'openshift-source-balance',
        route,
        `: the annotation balance: source picks pods by client IP, so with few clients the canary gets far more or less than its weight${podChangeNote}`,
        podChangeNote === ''
          ? `Use ${BALANCE_ANNOTATION}: roundrobin or random.`
          : `Use ${BALANCE_ANNOTATION}: roundrobin or random. If pods hold session state, remove ${DISABLE_COOKIES_ANNOTATION} to enable the router's cookie.`,
      ),
    ];
  }
  return !isTlsPassthroughRoute(route) || !hasSingleActiveBackend || BALANCE_ALGORITHMS.includes(balance)
    ? []
    : [
        routeFinding(
          'openshift-source-balance',
          route,
          ": the router balances by client IP, but switches to round robin while a second Service has a weight. Stable's clients change pods too",
          `If pods hold session state, set the annotation ${BALANCE_ANNOTATION}: source. A weight then moves only its share of clients.`,
        ),
      ];
};

/**
 * OpenShift pins each client to one pod with a cookie, unless cookies are disabled or the Route uses TLS passthrough.
 * https://docs.openshift.com/container-platform/latest/networking/routes/route-configuration.html
 */
const checkSessionAffinity = (route: Route): readonly Finding[] => {
  return [
    ...(usesSessionCookie(route)
      ? [
          routeFinding(
            'route-version-affinity',
            route,
            ': its session cookie pins clients to the pod that served their first request, so only new clients follow the weights',
            `If the application does not need sticky sessions, set the annotation ${DISABLE_COOKIES_ANNOTATION}: "true". A rollback removes the canary backend, which ends its sessions.`,
          ),
        ]
      : []),
    ...(isTlsPassthroughRoute(route)
      ? [
          routeFinding(
            'route-splits-connections',
            route,
            ': with passthrough, weights apply to connections, not to requests',
            'Open connections stay on their current version.',
          ),
        ]
      : []),
  ];
};

const verifyRouteAdmission: NonNullable<Dialect['status']> = (route) => {
  const rejection = listRouterAdmissions(route).find(({ admitted }) => admitted?.['status'] === 'False');
  if (rejection === undefined) return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: formatNotAdmittedMessage(route, rejection.router, rejection.admitted ?? {}),
  };
};

const checkOpenShiftRoute: NonNullable<Dialect['check']> = (route, serviceNames, isRolloutStarted) => [
  ...checkRouteAdmitted(route),
  ...(isRolloutStarted
    ? []
    : [
        ...checkReencryptCertificate(route, serviceNames),
        ...checkLeastconnBalancing(route),
        ...checkSessionAffinity(route),
        ...checkSourceIpBalancing(route),
      ]),
];

/** The alias is `openshiftroute`, because `route` is the name of the input and Knative also has a Route kind. */
const OPENSHIFT_ROUTE = routeKind('route.openshift.io/v1', 'Route', 'routes', ['openshiftroute', 'openshiftroutes']);

/**
 * The OpenShift API defaults an omitted weight to 100:
 * https://docs.openshift.com/container-platform/latest/rest_api/network_apis/route-route-openshift-io-v1.html
 */
const BACKEND_LIST_FORMAT: Listing = { weight: 'weight', absent: () => 100 };

const createOpenShiftBackendParser =
  (namespace: string, serviceNames: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    const isService = ['Service', '', null].includes(textOf(entry['kind']));
    const role = roleOf(isService ? { name, namespace } : null, serviceNames);
    return { role, name, pair: '', key: name, identity: ['/name'] };
  };

const TO_POINTER = '/spec/to';
const ALTERNATES_POINTER = '/spec/alternateBackends';

const parseRouteBackends = (spec: Fields, namespace: string, serviceNames: Sides): readonly Backend[] | null => {
  const describeEntry = createOpenShiftBackendParser(namespace, serviceNames);
  const primaryEntries = readEntries([spec['to']], TO_POINTER, describeEntry, BACKEND_LIST_FORMAT);
  const alternates = readEntries(
    spec['alternateBackends'] ?? [],
    ALTERNATES_POINTER,
    describeEntry,
    BACKEND_LIST_FORMAT,
  );
  if (primaryEntries === null || alternates === null) return null;
  // `spec.to` is a single backend that was parsed as a list of one, so the index is removed from its JSON Pointers.
  const primaryBackends = primaryEntries.map((backend) => {
    const stripListIndex = (path: string): string => path.replace(`${TO_POINTER}/0`, TO_POINTER);
    const identity = backend.identity.map((test) => ({ ...test, path: stripListIndex(test.path) }));
    return { ...backend, at: stripListIndex(backend.at), weightAt: stripListIndex(backend.weightAt), identity };
  });
  return [...primaryBackends, ...alternates];
};

const parseOpenShiftRouteRules: Dialect['rules'] = (object, serviceNames) => {
  const spec = fieldsOf(object['spec']);
  const backends = parseRouteBackends(spec, object.metadata.namespace ?? serviceNames.namespace, serviceNames);
  if (backends === null) return problem('spec.to and spec.alternateBackends do not name Services with integer weights');
  const rule: Rule = {
    index: 0,
    text: 'spec',
    signature: canonical([spec['host'], spec['path']]),
    backends,
    form: null,
  };
  // The OpenShift router keeps only one weight for each Service name, so a Service must not be listed twice.
  const names = backends.map(({ name }) => name);
  const duplicateName = names.find((name, index) => names.indexOf(name) !== index);
  return duplicateName === undefined ? ok([rule]) : problem(`lists Service ${duplicateName} more than once`);
};

const insertCanaryBackend: Dialect['insert'] = (_rule, stable, { canary }, { canaryService }, object) => {
  const entry = copyOf(stable.fields, { name: canaryService, weight: canary });
  return Array.isArray(fieldsOf(object['spec'])['alternateBackends'])
    ? [addAt(`${ALTERNATES_POINTER}/-`, entry)]
    : [addAt(ALTERNATES_POINTER, [entry])];
};

const hasSingleAlternateBackend = (object: KubeObject): boolean =>
  listOf(fieldsOf(object['spec'])['alternateBackends']).length === 1;

/**
 * Removing the last alternate backend also removes the list, because the API server does not keep an empty one. A
 * delayed rollback patch is rejected if an alternate was added since. If the canary was moved to `spec.to`, which
 * cannot be removed, stable replaces it with the combined weight.
 */
const removeRouteBackend: Dialect['remove'] = ({ backends }, backend, object) => {
  const stable = backends.find(({ role }) => role === 'stable');
  const removeListOperations = hasSingleAlternateBackend(object)
    ? [testOf(ALTERNATES_POINTER, []), removeAt(ALTERNATES_POINTER)]
    : [];
  const removeAlternateAt = (pointer: string): readonly Operation[] => [removeAt(pointer), ...removeListOperations];
  if (backend.at !== TO_POINTER) return removeAlternateAt(backend.at);
  if (stable === undefined) return [];
  return [
    addAt(TO_POINTER, copyOf(stable.fields, { weight: stable.weight + backend.weight })),
    ...removeAlternateAt(stable.at),
  ];
};

const openshiftRouteAdapter: Dialect = {
  kind: OPENSHIFT_ROUTE,
  limits: { relative: { largest: 256, parts: 100 }, maxBackends: 4 },
  // The canary backend is removed at weight 0, because HAProxy would keep sending it the clients that have its cookie.
  zeroWeightEntry: false,
  rules: parseOpenShiftRouteRules,
  insert: insertCanaryBackend,
  remove: removeRouteBackend,
  rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/name`, service)]),
  check: checkOpenShiftRoute,
  status: verifyRouteAdmission,
  fields: ({ backends }, { service, canaryService }, isScaled) => {
    const isStablePrimary = backends.some(({ role, at }) => role === 'stable' && at === TO_POINTER);
    const stableWeightField = isStablePrimary ? 'spec.to.weight' : `spec.alternateBackends[${service}].weight`;
    return [
      `spec.alternateBackends[${canaryService}]`,
      ...(isScaled ? ['spec.to.weight', 'spec.alternateBackends[].weight'] : [stableWeightField]),
    ];
  },
};

/** The router for OpenShift Routes, which are served by OpenShift's HAProxy router. */
export const openshift: TrafficRouter = weightedRouter({
  name: 'openshift',
  title: 'OpenShift Route',
  dialects: [openshiftRouteAdapter],
  // The `Admitted` condition has no generation. It shows that the Route is served, but not with which weight.
  rung: 'V0',
  // An OpenShift router reloads at most every 5s (RELOAD_INTERVAL), and a cluster may have several routers.
  settleMs: 15_000,
  writes: [
    '`spec.to.weight`',
    '`spec.alternateBackends[].weight`',
    'an entry of `spec.alternateBackends` for the canary',
  ],
});
