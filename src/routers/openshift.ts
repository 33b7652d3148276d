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

const COOKIES_OFF = 'haproxy.router.openshift.io/disable_cookies';
const BALANCE = 'haproxy.router.openshift.io/balance';
const BALANCES = ['roundrobin', 'leastconn', 'source', 'random'];

/** Each router's admission status. The conditions have no generation. */
const admissions = (route: Route): readonly { readonly router: string; readonly admitted: Fields | null }[] =>
  listOf(fieldsOf(route.object['status'])['ingress']).map((entry) => {
    const router = shortened(textOf(fieldsOf(entry)['routerName']) ?? '?');
    return { router, admitted: conditionOf(entry, 'Admitted') };
  });

const refusalText = (route: Route, router: string, admitted: Fields): string => {
  const why = complaint(admitted);
  return `router ${router} has not admitted ${refText(route.ref)}${why === '' ? '' : `: ${why}`}`;
};

const admissionFindings = (route: Route): readonly Finding[] => {
  const routers = admissions(route);
  const refuse = (message: string): Finding => finding('route-not-accepted', refText(route.ref), message);
  if (routers.length === 0)
    return [refuse(`no router has admitted ${refText(route.ref)}. Check that a router serves it`)];
  return routers.flatMap(({ router, admitted }) =>
    admitted?.['status'] === 'True' ? [] : [refuse(refusalText(route, router, admitted ?? {}))],
  );
};

/**
 * Without `destinationCACertificate` the router asks each pod for a certificate of `SERVICE.NAMESPACE.svc`, by the Service
 * that it stands for. The canary's pods have stable's certificate, so that no request reaches them.
 * https://github.com/openshift/router at 4b401a8: pkg/router/template/router.go (VerifyServiceHostname),
 * images/router/haproxy/conf/haproxy-config.template (verifyhost)
 */
const certificateFindings = (route: Route, { service, canaryService }: Sides): readonly Finding[] => {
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
 * The annotation takes the place of `roundrobin`, which the router sets by itself as soon as two Services have a weight,
 * whatever its own default is (haproxy-config.template). `leastconn` goes by open connections, and in turn among pods that
 * have as many: https://docs.haproxy.org/2.8/configuration.html#4.2-balance
 */
const balanceFindings = (route: Route): readonly Finding[] => {
  if (route.object.metadata.annotations?.[BALANCE] !== 'leastconn') return [];
  return [
    routeFinding(
      'openshift-leastconn',
      route,
      `: with the annotation ${BALANCE}: leastconn, idle pods get requests in turn regardless of weight. With 3 stable pods, one canary pod would get 25% instead of 5%`,
      'Remove the annotation for the rollout, or set it to roundrobin or random.',
      { allow: 'leastconn' },
    ),
  ];
};

const isPassthrough = ({ object }: Route): boolean =>
  fieldsOf(fieldsOf(object['spec'])['tls'])['termination'] === 'passthrough';

const hasCookie = (route: Route): boolean =>
  !isPassthrough(route) && !['true', 'TRUE'].includes(route.object.metadata.annotations?.[COOKIES_OFF] ?? '');

/**
 * Passthrough hashes consistently, so that a weight moves its part of the clients only. Elsewhere the hash is HAProxy's
 * own, by the place in the list, and another sum of weights gives most clients another pod
 * (https://docs.haproxy.org/2.8/configuration.html#4.2-hash-type). Without the annotation, passthrough goes by the address
 * while one Service alone has a weight, and in turn from the second on (haproxy-config.template, ActiveServiceUnits).
 */
const addressFindings = (route: Route): readonly Finding[] => {
  const isAlone = route.rules.flatMap(({ backends }) => backends).filter(({ weight }) => weight > 0).length < 2;
  const balance = route.object.metadata.annotations?.[BALANCE] ?? '';
  if (balance === 'source') {
    const moves =
      isPassthrough(route) || hasCookie(route)
        ? ''
        : '. Each weight change also moves most clients to a different pod, on stable too';
    return [
      routeFinding(
        'openshift-source-balance',
        route,
        `: the annotation balance: source picks pods by client IP, so with few clients the canary gets far more or less than its weight${moves}`,
        moves === ''
          ? `Use ${BALANCE}: roundrobin or random.`
          : `Use ${BALANCE}: roundrobin or random. If pods hold session state, remove ${COOKIES_OFF} to enable the router's cookie.`,
      ),
    ];
  }
  return !isPassthrough(route) || !isAlone || BALANCES.includes(balance)
    ? []
    : [
        routeFinding(
          'openshift-source-balance',
          route,
          ": the router balances by client IP, but switches to round robin while a second Service has a weight. Stable's clients change pods too",
          `If pods hold session state, set the annotation ${BALANCE}: source. A weight then moves only its share of clients.`,
        ),
      ];
};

/**
 * Cookies pin a client to one pod unless they are switched off, and are not set for passthrough.
 * https://docs.openshift.com/container-platform/latest/networking/routes/route-configuration.html
 */
const affinityFindings = (route: Route): readonly Finding[] => {
  return [
    ...(hasCookie(route)
      ? [
          routeFinding(
            'route-version-affinity',
            route,
            ': its session cookie pins clients to the pod that served their first request, so only new clients follow the weights',
            `If the application does not need sticky sessions, set the annotation ${COOKIES_OFF}: "true". A rollback removes the canary backend, which ends its sessions.`,
          ),
        ]
      : []),
    ...(isPassthrough(route)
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

const status: NonNullable<Dialect['status']> = (route) => {
  const refused = admissions(route).find(({ admitted }) => admitted?.['status'] === 'False');
  if (refused === undefined) return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: refusalText(route, refused.router, refused.admitted ?? {}),
  };
};

const check: NonNullable<Dialect['check']> = (route, sides, claimed) => [
  ...admissionFindings(route),
  ...(claimed
    ? []
    : [
        ...certificateFindings(route, sides),
        ...balanceFindings(route),
        ...affinityFindings(route),
        ...addressFindings(route),
      ]),
];

/** `route` alone is the name of the input, and Knative has a Route too. */
const KIND = routeKind('route.openshift.io/v1', 'Route', 'routes', ['openshiftroute', 'openshiftroutes']);

/** The API fills an absent weight in: https://docs.openshift.com/container-platform/latest/rest_api/network_apis/route-route-openshift-io-v1.html */
const HUNDRED_IF_ABSENT: Listing = { weight: 'weight', absent: () => 100 };

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    const isService = ['Service', '', null].includes(textOf(entry['kind']));
    const role = roleOf(isService ? { name, namespace } : null, sides);
    return { role, name, pair: '', key: name, identity: ['/name'] };
  };

const TO = '/spec/to';
const ALTERNATES = '/spec/alternateBackends';

const backendsOf = (spec: Fields, namespace: string, sides: Sides): readonly Backend[] | null => {
  const describeEntry = describe(namespace, sides);
  const to = readEntries([spec['to']], TO, describeEntry, HUNDRED_IF_ABSENT);
  const alternates = readEntries(spec['alternateBackends'] ?? [], ALTERNATES, describeEntry, HUNDRED_IF_ABSENT);
  if (to === null || alternates === null) return null;
  // `to` is no list: its entry is where the list would be.
  const first = to.map((backend) => {
    const inTo = (path: string): string => path.replace(`${TO}/0`, TO);
    const identity = backend.identity.map((test) => ({ ...test, path: inTo(test.path) }));
    return { ...backend, at: inTo(backend.at), weightAt: inTo(backend.weightAt), identity };
  });
  return [...first, ...alternates];
};

const rules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const backends = backendsOf(spec, object.metadata.namespace ?? sides.namespace, sides);
  if (backends === null) return problem('spec.to and spec.alternateBackends do not name Services with integer weights');
  const rule: Rule = {
    index: 0,
    text: 'spec',
    signature: canonical([spec['host'], spec['path']]),
    backends,
    form: null,
  };
  // The router keeps one weight for each name, whatever the list says.
  const names = backends.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice === undefined ? ok([rule]) : problem(`lists Service ${twice} more than once`);
};

const insert: Dialect['insert'] = (_rule, stable, { canary }, { canaryService }, object) => {
  const entry = copyOf(stable.fields, { name: canaryService, weight: canary });
  return Array.isArray(fieldsOf(object['spec'])['alternateBackends'])
    ? [addAt(`${ALTERNATES}/-`, entry)]
    : [addAt(ALTERNATES, [entry])];
};

const isOnly = (object: KubeObject): boolean => listOf(fieldsOf(object['spec'])['alternateBackends']).length === 1;

/**
 * Removing the last alternate removes the list, because the API server keeps no empty one. A delayed rollback patch is
 * rejected if an alternate was added since. If the canary was moved to `spec.to`, which cannot be removed, stable
 * replaces it with the combined weight.
 */
const remove: Dialect['remove'] = ({ backends }, backend, object) => {
  const stable = backends.find(({ role }) => role === 'stable');
  const emptied = isOnly(object) ? [testOf(ALTERNATES, []), removeAt(ALTERNATES)] : [];
  const taken = (at: string): readonly Operation[] => [removeAt(at), ...emptied];
  if (backend.at !== TO) return taken(backend.at);
  if (stable === undefined) return [];
  return [addAt(TO, copyOf(stable.fields, { weight: stable.weight + backend.weight })), ...taken(stable.at)];
};

const openshiftRoute: Dialect = {
  kind: KIND,
  limits: { relative: { largest: 256, parts: 100 }, maxBackends: 4 },
  // A server of weight 0 keeps the clients that have its cookie; without an entry they go to stable at once.
  zeroWeightEntry: false,
  rules,
  insert,
  remove,
  rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/name`, service)]),
  check,
  status,
  fields: ({ backends }, { service, canaryService }, multiplied) => {
    const inTo = backends.some(({ role, at }) => role === 'stable' && at === TO);
    const own = inTo ? 'spec.to.weight' : `spec.alternateBackends[${service}].weight`;
    return [
      `spec.alternateBackends[${canaryService}]`,
      ...(multiplied ? ['spec.to.weight', 'spec.alternateBackends[].weight'] : [own]),
    ];
  },
};

/** OpenShift's Route, served by its HAProxy router. */
export const openshift: TrafficRouter = weightedRouter({
  name: 'openshift',
  title: 'OpenShift Route',
  dialects: [openshiftRoute],
  // `Admitted` has no generation: True says that the route is served, not that this weight is.
  rung: 'V0',
  // The router reloads at most every 5 s (RELOAD_INTERVAL), and there may be several.
  settleMs: 15_000,
  writes: [
    '`spec.to.weight`',
    '`spec.alternateBackends[].weight`',
    'an entry of `spec.alternateBackends` for the canary',
  ],
});
