import type { Finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import { type KubeObject, refText } from '../kube/objects/objects.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import type { Verification } from '../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../util/shape.ts';
import { ok, problem } from '../util/units.ts';
import { routeFinding } from './base/findings.ts';
import type { Unsplit } from './base/kinds.ts';
import { complaint } from './base/status.ts';
import type { Dialect, Route, Sides } from './base/weighted/dialect.ts';
import { type Described, type Listing, namedEntries, readEntries, roleOf } from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

// File paths refer to control-plane/ in github.com/hashicorp/consul-k8s at a507b1d (2.1.0-dev). Paths under agent/
// refer to github.com/hashicorp/consul 1.22.0.

const GROUP = 'consul.hashicorp.com';
const KIND: RouteKind = {
  apiVersion: `${GROUP}/v1alpha1`,
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  aliases: ['servicesplitter', 'servicesplitters', 'service-splitter'],
  versions: ['v1alpha1'],
  yields: true,
};

/** Go leaves members out that are empty, and reads absent ones as empty: api/v1alpha1/servicesplitter_types.go. */
const filled = (value: unknown): string | null => textOf(value) || null;

/** The Consul service that an entry leads to; without a name the one that the object is named after (ToConsul, Validate). */
const serviceOf = (entry: Fields, { metadata }: KubeObject): string => filled(entry['service']) ?? metadata.name;

/**
 * Whether an entry names another Consul namespace than the object's, or a partition. Those of Consul Enterprise may be named
 * after those of Kubernetes: namespaces/namespaces.go (ConsulNamespace).
 */
const isElsewhere = (entry: Fields, namespace: string): boolean =>
  filled(entry['partition']) !== null || (filled(entry['namespace']) ?? namespace) !== namespace;

const describe =
  (object: KubeObject, sides: Sides) =>
  (entry: Fields): Described => {
    const namespace = object.metadata.namespace ?? sides.namespace;
    const name = serviceOf(entry, object);
    const place = [entry['serviceSubset'], entry['namespace'], entry['partition']].map(filled);
    return {
      role: isElsewhere(entry, namespace) ? 'foreign' : roleOf({ name, namespace }, sides),
      name,
      pair: '',
      key: [name, ...place].join('/'),
      identity: ['/service', '/serviceSubset'],
    };
  };

/** A weight that is absent is 0, alone too: the member is a float32 that is left out when it is empty. */
const SPLITS: Listing = { weight: 'weight', absent: () => 0, decimals: 2 };

const rules: Dialect['rules'] = (object, sides) => {
  const { splits } = fieldsOf(object['spec']);
  const backends = readEntries(splits, '/spec/splits', describe(object, sides), SPLITS);
  return backends === null
    ? problem('spec.splits is not a list of services whose weights have at most two decimals')
    : ok([{ index: 0, text: 'spec.splits', signature: 'splits', backends, form: null }]);
};

/** Reasons that a retry does not fix: controllers/configentries/configentry_controller.go (ReconcileEntry). */
const FINAL = ['ExternallyManagedConfigError', 'MigrationFailedError'];

/**
 * `Synced` names no generation: it can refuse, but it cannot confirm. What Consul refuses has the same reason as what did not
 * reach it, and both are tried again at least every five seconds: the same file (setupWithManager).
 */
const status: NonNullable<Dialect['status']> = ({ ref, object }): Verification | null => {
  const synced = conditionOf(object['status'], 'Synced') ?? {};
  if (synced['status'] === 'True') return null;
  const text = complaint(synced);
  if (FINAL.includes(textOf(synced['reason']) ?? ''))
    return { kind: 'refused', code: 'route-not-accepted', reason: `Consul rejected ${refText(ref)}: ${text}` };
  return { kind: 'pending', waitingFor: `Consul to accept ${refText(ref)}${text === '' ? '' : ` (${text})`}` };
};

const acceptance = (route: Route): readonly Finding[] => {
  const synced = conditionOf(route.object['status'], 'Synced');
  if (synced?.['status'] === 'True') return [];
  const text = synced === null ? '' : complaint(synced);
  return [
    routeFinding(
      'route-not-accepted',
      route,
      ` is not synced with Consul${text === '' ? ': its status has no condition Synced=True' : `: ${text}`}`,
      "Check that Consul's connect injector is running, and that every service in the splitter uses the protocol http, http2 or grpc (ServiceDefaults, ProxyDefaults).",
    ),
  ];
};

const MIGRATE = `${GROUP}/migrate-entry`;

/** With this annotation, Consul accepts only the config that it already has: the same file (ReconcileEntry). */
const migration = (route: Route): readonly Finding[] =>
  route.object.metadata.annotations?.[MIGRATE] === 'true'
    ? [
        routeFinding(
          'consul-migrate-entry',
          route,
          ` has the annotation ${MIGRATE}, so Consul ignores changes to it`,
          'Remove the annotation. The splitter is synced and no longer needs it.',
        ),
      ]
    : [];

/** Entries of stable that a copy for the canary would not do justice to. */
const entryFindings = (route: Route, sides: Sides): readonly Finding[] => {
  const namespace = route.object.metadata.namespace ?? sides.namespace;
  return listOf(fieldsOf(route.object['spec'])['splits'])
    .map(fieldsOf)
    .flatMap((entry, index): readonly Finding[] => {
      const at = `spec.splits[${index}]`;
      const subset = filled(entry['serviceSubset']);
      if (serviceOf(entry, route.object) !== sides.service) return [];
      if (isElsewhere(entry, namespace))
        return [
          routeFinding(
            'consul-split-scope',
            route,
            `: ${at} sets a Consul namespace or partition for service ${sides.service}, which may not match Service ${sides.service}`,
            "Remove `namespace` and `partition` from the split if they match the splitter's own.",
          ),
        ];
      // The subset is one of stable's ServiceResolver, and the canary's pods are another service: agent/consul/discoverychain/compile.go.
      return subset === null
        ? []
        : [
            routeFinding(
              'consul-split-scope',
              route,
              `: ${at} routes to the subset ${subset} of service ${sides.service}, but service ${sides.canaryService} has no subsets`,
              'Remove `serviceSubset` from the split. The canary is a separate service.',
            ),
          ];
    });
};

/** Calls to stable's service are split only by the splitter of that name: agent/consul/discoverychain/compile.go. */
const callerFindings = (route: Route, { service }: Sides): readonly Finding[] =>
  route.ref.name === service
    ? []
    : [
        routeFinding(
          'route-partial-split',
          route,
          `: only requests to Consul service ${route.ref.name} are split. Requests to service ${service} stay on stable`,
          `To split all requests, use the ServiceSplitter ${service}. If it does not exist, create it with \`splits: [{ service: ${service}, weight: 100 }]\`.`,
        ),
      ];

const check: NonNullable<Dialect['check']> = (route, sides, claimed) =>
  claimed
    ? migration(route)
    : [...acceptance(route), ...migration(route), ...entryFindings(route, sides), ...callerFindings(route, sides)];

/**
 * Weights add up to 100, have at most two decimals, and can be 0: api/v1alpha1/servicesplitter_types.go (validate). A
 * service without pods is allowed: agent/consul/discoverychain/compile.go (getResolverNode).
 */
const serviceSplitter: Dialect = {
  kind: KIND,
  limits: { sum: { total: 100, decimals: 2 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  ...namedEntries('service', ({ text }) => text),
  check,
  status,
};

/** Routes go on to the splitter of their destination, but for those to a subset: agent/consul/discoverychain/compile.go. */
const serviceRouter: Unsplit = {
  kind: { apiVersion: KIND.apiVersion, kind: 'ServiceRouter', plural: 'servicerouters', versions: KIND.versions },
  leads: (object, { name }) =>
    listOf(fieldsOf(object['spec'])['routes'])
      .map((route) => fieldsOf(fieldsOf(route)['destination']))
      .some((destination) => filled(destination['serviceSubset']) !== null && serviceOf(destination, object) === name),
};

/** Consul on Kubernetes: the callers' proxies split by the entries of a ServiceSplitter. The canary is a service of its own. */
export const consul: TrafficRouter = weightedRouter({
  name: 'consul',
  title: 'Consul: ServiceSplitter',
  dialects: [serviceSplitter],
  unsplit: [serviceRouter],
  // `Synced` has no generation, and there is no status for the proxies.
  rung: 'V0',
  // Changes are pushed to the controller, servers and proxies. No propagation time is published.
  settleMs: 10_000,
  writes: ['`spec.splits[].weight`', 'an entry of `spec.splits` for the canary'],
});
