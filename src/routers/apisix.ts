import { type Finding, finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import {
  type KubeObject,
  type ObjectRef,
  objectIn,
  objectRef,
  type ResourceKind,
  refKey,
  refText,
} from '../kube/objects/objects.ts';
import { copiedLabels } from '../kube/objects/tracking.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Cohort, Verification } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { routeFinding, stickyFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { type PreviewRoute, publicAddress } from './base/preview/dialect.ts';
import { withPreview } from './base/preview/sibling.ts';
import { complaint } from './base/status.ts';
import type { Dialect, Route, Rule, Sides } from './base/weighted/dialect.ts';
import { copyOf, type Described, namedEntries, readEntries, readRules, roleOf } from './base/weighted/entries.ts';
import { type WeightedRouter, weightedRouter } from './base/weighted/router.ts';
import { hasStable, ofRole } from './base/weighted/rules.ts';

/** `Accepted` since version 2 of the controller, `ResourcesAvailable` before. */
const acceptedOf = ({ object }: { readonly object: KubeObject }): Fields | null =>
  conditionOf(object['status'], 'Accepted') ?? conditionOf(object['status'], 'ResourcesAvailable');

const status = (route: { readonly ref: ObjectRef; readonly object: KubeObject }): Verification | null => {
  const condition = acceptedOf(route);
  const name = refText(route.ref);
  // Written statuses can be switched off: then nothing is known but what was written.
  if (condition === null) return { kind: 'reached', rung: 'V0' };
  if ((countOf(condition['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0))
    return { kind: 'pending', waitingFor: `the APISIX controller to accept ${name}` };
  if (condition['status'] === 'True') return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `the APISIX controller rejected ${name}: ${complaint(condition)}`,
  };
};

const httpOf = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['http']).map(fieldsOf);

const backendsTo = (rule: Fields, service: string): readonly Fields[] =>
  listOf(rule['backends'])
    .map(fieldsOf)
    .filter(({ serviceName, weight }) => serviceName === service && weight !== 0);

const priorityOf = ({ priority }: Fields): number => (typeof priority === 'number' ? priority : 0);

/** APISIX reads the cookie itself, so that no expression has to find it: apisix/core/ctx.lua. */
const expressionFor = ({ kind, name, value }: Cohort): Fields => ({
  subject: { scope: kind === 'header' ? 'Header' : 'Cookie', name },
  op: 'Equal',
  value,
});

const ruleFor = (rule: Fields, service: string, cohort: Cohort): Fields => {
  const { upstreams: _others, ...rest } = rule;
  const match = fieldsOf(rule['match']);
  return {
    ...rest,
    priority: priorityOf(rule) + 1,
    match: { ...match, exprs: [...listOf(match['exprs']), expressionFor(cohort)] },
    backends: backendsTo(rule, service).map(({ weight: _weight, ...entry }) => entry),
  };
};

const textsOf = (match: Fields, member: string): readonly string[] =>
  listOf(match[member]).flatMap((one) => textOf(one) ?? []);

/** The part of a path used for lookup. Everything after the first `*` is matched later. */
const nodeOf = (path: string): string => path.replace(/\*.*$/s, '*');

const mayMeet = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === 0 ||
  other.length === 0 ||
  one.some((text) => other.includes(text)) ||
  [...one, ...other].some((text) => text.startsWith('*'));

const mayShareRequests = (one: Fields, other: Fields): boolean => {
  const [a, b] = [fieldsOf(one['match']), fieldsOf(other['match'])];
  const nodes = textsOf(b, 'paths').map(nodeOf);
  return (
    textsOf(a, 'paths').some((path) => nodes.includes(nodeOf(path))) &&
    mayMeet(textsOf(a, 'hosts'), textsOf(b, 'hosts')) &&
    mayMeet(textsOf(a, 'methods'), textsOf(b, 'methods'))
  );
};

/** A rule that leads elsewhere, and would come after ours: its requests that meet both would go to the preview. */
const rivalOf = (rules: readonly Fields[], service: string): number =>
  rules.findIndex(
    (other) =>
      backendsTo(other, service).length === 0 &&
      rules.some(
        (rule) =>
          backendsTo(rule, service).length > 0 &&
          [0, 1].includes(priorityOf(other) - priorityOf(rule)) &&
          mayShareRequests(rule, other),
      ),
  );

/**
 * The longest path comes first, and of rules with one path that with the highest priority:
 * https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroutehttp and lua-resty-radixtree 2.9.2
 * (lib/resty/radixtree.lua, sort_route), which github.com/apache/apisix at f519a0f takes.
 */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'ApisixRoute',
  copy: (object, service, cohort) => {
    const rules = httpOf(object);
    const ours = rules.filter((rule) => backendsTo(rule, service).length > 0);
    if (ours.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    const rival = rivalOf(rules, service);
    if (rival >= 0)
      return problem(
        `spec.http[${rival}] has an overlapping path and would lose requests that match both rules. Raise its \`priority\` by 2`,
      );
    const { stream: _stream, ...spec } = fieldsOf(object['spec']);
    const copy = copyOf({ ...spec, http: ours.map((rule) => ruleFor(rule, service, cohort)) });
    return ok({ labels: copiedLabels(object), fields: { spec: copy } });
  },
  address: (object, service) => {
    const rule = httpOf(object).find((one) => backendsTo(one, service).length > 0);
    const match = fieldsOf(rule?.['match']);
    return publicAddress(listOf(match['hosts'])[0], listOf(match['paths'])[0]);
  },
  names: (copy) =>
    httpOf(copy).flatMap((rule, at) =>
      listOf(rule['backends']).map(
        (entry, index) =>
          [`/spec/http/${at}/backends/${index}/serviceName`, textOf(fieldsOf(entry)['serviceName']) ?? ''] as const,
      ),
    ),
  status,
};

// https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroute

const GROUP = 'apisix.apache.org';
const API_VERSION = `${GROUP}/v2`;

const APISIX_ROUTE = routeKind(API_VERSION, 'ApisixRoute', 'apisixroutes');
/** Settings for the Service of the same name: scheme, timeouts, retries, health checks, subsets. */
const APISIX_UPSTREAM: ResourceKind = { apiVersion: API_VERSION, kind: 'ApisixUpstream', plural: 'apisixupstreams' };

/** `DefaultWeight` (api/v2/shared_types.go). */
const ABSENT = { weight: 'weight', absent: () => 100 };

const portOf = (entry: Fields): Json => countOf(entry['servicePort']) ?? textOf(entry['servicePort']);

/** A backend is a Service of the route's own namespace. */
const describeBackend =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['serviceName']);
    const port = portOf(entry);
    if (name === null) return null;
    return {
      role: roleOf({ name, namespace }, sides),
      name,
      pair: canonical([port, entry['subset'] ?? null, entry['resolveGranularity'] ?? null]),
      key: canonical(['Service', name, port, entry['subset'] ?? null]),
      identity: ['/serviceName', '/servicePort'],
    };
  };

/** An ApisixUpstream takes its part beside the backends. */
const describeUpstream = (entry: Fields): Described | null => {
  const name = textOf(entry['name']);
  return name === null
    ? null
    : { role: 'foreign', name, pair: '', key: canonical(['ApisixUpstream', name]), identity: ['/name'] };
};

const ruleOf = (fields: Fields, index: number, namespace: string, sides: Sides): Rule | string => {
  const text = `spec.http[${index}]`;
  const at = `/spec/http/${index}`;
  if (fields['backends'] === undefined && isFields(fields['backend']))
    return `${text}.backend is a legacy field without weights. Use the list \`backends\``;
  const backends = readEntries(fields['backends'] ?? [], `${at}/backends`, describeBackend(namespace, sides), ABSENT);
  const upstreams = readEntries(fields['upstreams'] ?? [], `${at}/upstreams`, describeUpstream, ABSENT);
  if (backends === null) return `${text}.backends is not a list of Services with integer weights`;
  if (upstreams === null) return `${text}.upstreams is not a list of names with integer weights`;
  const signature = canonical([fields['name'], fields['match']]);
  return { index, text: `${text}.backends`, signature, backends: [...backends, ...upstreams], form: null };
};

const rules: Dialect['rules'] = (object, sides) => {
  const list = fieldsOf(object['spec'])['http'] ?? [];
  if (!Array.isArray(list)) return problem('spec.http is not a list');
  const namespace = object.metadata.namespace ?? sides.namespace;
  return readRules(list, (fields, index) =>
    isFields(fields) ? ruleOf(fields, index, namespace, sides) : `spec.http[${index}] is not a rule`,
  );
};

/** A backend of the route's own namespace, as those of `http` are. */
const isStream = ({ metadata, ...object }: KubeObject, { namespace, service }: Sides): boolean =>
  (metadata.namespace ?? namespace) === namespace &&
  listOf(fieldsOf(object['spec'])['stream']).some(
    (stream) => fieldsOf(fieldsOf(stream)['backend'])['serviceName'] === service,
  );

const streamFindings = (route: Route, sides: Sides): readonly Finding[] => {
  if (!isStream(route.object, sides)) return [];
  return [
    routeFinding(
      'route-partial-split',
      route,
      ': spec.stream also routes to the Service. Stream rules cannot be split, so their connections stay on stable',
    ),
  ];
};

/** A subset is a choice of stable's pods by their labels: nobody can say which of the canary's it would be. */
const subsetFindings = (route: Route): readonly Finding[] =>
  route.rules.flatMap((rule) =>
    ofRole(rule, 'stable').flatMap(({ fields }) =>
      textOf(fields['subset'])
        ? [
            routeFinding(
              'apisix-subset',
              route,
              `: ${rule.text} uses a subset of the Service`,
              'Route to the whole Service. The canary gets its own Service.',
            ),
          ]
        : [],
    ),
  );

/**
 * The controller writes weights as the plugin `traffic-split` of a service, and a route's own plugin of the name takes its
 * place: https://github.com/apache/apisix-ingress-controller at d510f66 (internal/adc/translator/apisixroute.go) and
 * https://github.com/apache/apisix at f519a0f (apisix/plugin.lua, merge_service_route).
 */
const pluginFindings = (route: Route): readonly Finding[] =>
  route.rules
    .filter(hasStable)
    .filter(({ index }) =>
      listOf(fieldsOf(listOf(fieldsOf(route.object['spec'])['http'])[index])['plugins'])
        .map(fieldsOf)
        .some(({ name, enable }) => name === 'traffic-split' && enable === true),
    )
    .map(({ index }) =>
      routeFinding(
        'apisix-traffic-split-plugin',
        route,
        `: spec.http[${index}].plugins has traffic-split, which overrides all weights. The canary would get no traffic`,
        'Replace the plugin with rules that use `match` and `backends`, or use `route: replicas`.',
      ),
    );

/**
 * By the Admin API, the service comes to name the canary's upstream before that is made, and until then APISIX answers every
 * request of the service with 500: https://github.com/api7/adc at 1c37ce4 (libs/differ/src/differv3.ts, order) and
 * https://github.com/apache/apisix at f519a0f (apisix/plugins/traffic-split.lua, access).
 */
const entering = (route: Route): Finding =>
  routeFinding(
    'apisix-transient-errors',
    route,
    ": APISIX can return 500 for a few milliseconds when the canary backend is added, for stable's requests too",
    "The ingress controller's `apisix-standalone` provider is not affected.",
  );

const check: NonNullable<Dialect['check']> = (route, sides, claimed) => {
  const condition = acceptedOf(route);
  const isRefused = condition !== null && condition['status'] === 'False';
  return [
    ...(isRefused ? [routeFinding('route-not-accepted', route, ` is not accepted: ${complaint(condition)}`)] : []),
    ...(claimed
      ? []
      : [entering(route), ...streamFindings(route, sides), ...subsetFindings(route), ...pluginFindings(route)]),
  ];
};

const upstreamRef = ({ namespace }: Target, service: string | null | undefined): readonly ObjectRef[] =>
  service == null ? [] : [objectRef(APISIX_UPSTREAM, namespace, service)];

const specOf = (object: KubeObject): Fields => fieldsOf(object['spec']);

/** The names of the fields that differ. */
const differences = (one: KubeObject, other: KubeObject): readonly string[] =>
  [...new Set([...Object.keys(specOf(one)), ...Object.keys(specOf(other))])].filter(
    (key) => canonical(specOf(one)[key] ?? null) !== canonical(specOf(other)[key] ?? null),
  );

/** https://github.com/apache/apisix at f519a0f (apisix/plugins/traffic-split.lua): the upstream is chosen by weight alone. */
const isSticky = (upstream: KubeObject): boolean =>
  [specOf(upstream), ...listOf(specOf(upstream)['portLevelSettings']).map(fieldsOf)].some(
    ({ loadbalancer }) => fieldsOf(loadbalancer)['type'] === 'chash',
  );

/** The canary's Service would be spoken to in another way than stable's. */
const upstreamFindings: NonNullable<WeightedRouter['checkRelated']> = (cache, target) => {
  const [stable] = upstreamRef(target, target.service);
  const [canary] = upstreamRef(target, target.canaryService);
  const [of, copy] = [stable, canary].map((ref) => (ref === undefined ? null : objectIn(cache, ref)));
  if (stable === undefined || canary === undefined || of == null) return [];

  const sticky = isSticky(of) ? [stickyFinding({ ref: stable }, 'loadbalancer chash')] : [];
  if (target.companions.some(({ ref }) => refKey(ref) === refKey(canary))) return sticky;
  if (copy == null)
    return [
      finding(
        'apisix-upstream-mismatch',
        refText(stable),
        `${refText(stable)} configures connections to the stable Service, but the canary Service has no ApisixUpstream`,
        `Set \`copy: ${stable.kind}\` to copy it for the rollout, or create a permanent ${refText(canary)} with the same spec.`,
        { allow: `${stable.kind}/${stable.name}` },
      ),
      ...sticky,
    ];
  const fields = differences(of, copy);
  if (fields.length === 0) return sticky;
  const message = `${refText(canary)} differs from ${refText(stable)} in ${fields.slice(0, 5).join(', ')}`;
  const advice = `Give it the same spec, or delete it and set \`copy: ${stable.kind}\`.`;
  return [finding('apisix-upstream-mismatch', refText(stable), message, advice, { severity: 'warning' }), ...sticky];
};

/** The pod of the preview has a Service of its own as well. */
const previewFindings: NonNullable<WeightedRouter['checkRelated']> = (cache, target) => {
  const [stable] = upstreamRef(target, target.service);
  const [preview] = upstreamRef(target, target.preview?.own?.service);
  if (stable === undefined || preview === undefined || objectIn(cache, stable) === null) return [];
  if (objectIn(cache, preview) !== null) return [];
  return [
    finding(
      'apisix-upstream-mismatch',
      refText(stable),
      `${refText(stable)} configures connections to the stable Service, but the \`preview\` Service has no ApisixUpstream`,
      `Create a permanent ${refText(preview)} with the same spec, or remove \`preview\`.`,
      { allow: `${stable.kind}/${stable.name}` },
    ),
  ];
};

const dialect: Dialect = {
  kind: APISIX_ROUTE,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules,
  leads: (object, sides) => isStream(object, sides) || null,
  ...namedEntries('serviceName', ({ text }) => text),
  check,
  status,
};

const router = weightedRouter({
  name: 'apisix',
  title: 'Apache APISIX: ApisixRoute',
  dialects: [dialect],
  rung: 'V1',
  // The controller sends what changed in a few seconds at most; no figure is published.
  settleMs: 10_000,
  permissions: [
    {
      group: GROUP,
      resource: APISIX_UPSTREAM.plural,
      verbs: ['get'],
      why: 'check whether the canary Service needs an ApisixUpstream',
    },
  ],
  reads: (target) =>
    [target.service, target.canaryService, target.preview?.own?.service].flatMap((name) => upstreamRef(target, name)),
  checkRelated: (cache, target) => [...upstreamFindings(cache, target), ...previewFindings(cache, target)],
  writes: ['`spec.http[].backends[].weight`', 'an entry of `spec.http[].backends` for the canary'],
});

/** Apache APISIX by its ingress controller. */
export const apisix: TrafficRouter = withPreview(router, [previewRoute]);
