import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { RouteKind, TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { type MirrorRules, withMirror } from '../base/mirror/router.ts';
import { LOSES, matchesIn, type PreviewRoute, wouldLose } from '../base/preview/dialect.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { withSticky } from '../base/sticky/router.ts';
import type { Dialect, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, namedEntries, readEntries, readRules, roleOf } from '../base/weighted/entries.ts';
import { leadsBy, weightedRouter } from '../base/weighted/router.ts';
import { acceptance, checkRoute } from './check.ts';
import { API_LIMITS, GENERIC, limitsOf, profileOf, settleOf, statusesOf } from './profiles.ts';
import { stickyHttpRoute } from './sticky.ts';

const isService = (entry: Fields): boolean =>
  ['', 'core', null].includes(textOf(entry['group'])) && ['Service', null].includes(textOf(entry['kind']));

const serviceOf = (entry: Fields, namespace: string): ServiceHost | null =>
  isService(entry) ? { name: textOf(entry['name']) ?? '', namespace: textOf(entry['namespace']) ?? namespace } : null;

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    return {
      role: roleOf(serviceOf(entry, namespace), sides),
      name,
      pair: String(countOf(entry['port'])),
      key: canonical([
        isService(entry) ? 'Service' : [entry['group'], entry['kind']],
        textOf(entry['namespace']) ?? namespace,
        name,
        entry['port'] ?? null,
      ]),
      identity: ['/name', '/port'],
    };
  };

const rules: Dialect['rules'] = (object, sides) => {
  const list = fieldsOf(object['spec'])['rules'] ?? [];
  if (!Array.isArray(list)) return problem('spec.rules is not a list');
  const namespace = object.metadata.namespace ?? sides.namespace;
  return readRules(list, (fields, index) => {
    const text = `spec.rules[${index}]`;
    const refs = isFields(fields) ? (fields['backendRefs'] ?? []) : null;
    const backends = readEntries(refs, `/spec/rules/${index}/backendRefs`, describe(namespace, sides));
    if (backends === null) return `${text}.backendRefs is not a list of backends with integer weights`;
    const { name, matches } = fieldsOf(fields);
    return { index, text, signature: canonical([name, matches]), backends, form: null };
  });
};

/** `backendRefs` as all kinds of routes have them. https://gateway-api.sigs.k8s.io/reference/spec/#backendref (weight: 1 when absent) */
const backendRefs = (kind: RouteKind): Dialect => ({
  kind,
  limits: API_LIMITS,
  limitsOf,
  zeroWeightEntry: true,
  rules,
  ...namedEntries('name', ({ text }) => `${text}.backendRefs`),
  check: checkRoute,
  status: acceptance,
});

const PREVIEW_KINDS = ['HTTPRoute', 'GRPCRoute'];
const GROUPS = ['gateway.networking.k8s.io', 'policy.linkerd.io'];

const conditionOf = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name, value: cohort.value }
    : { type: 'RegularExpression', name: 'Cookie', value: cookiePattern(cohort) };

const rulesOf = (object: unknown): readonly Fields[] =>
  listOf(fieldsOf(fieldsOf(object)['spec'])['rules']).map(fieldsOf);

const leadsTo =
  (service: string) =>
  (entry: Fields): boolean =>
    isService(entry) && entry['name'] === service && entry['weight'] !== 0;

/** Only the first match for a header counts (HTTPRouteMatch.headers), so the route's own would be lost. */
const alreadyMatches = (rule: Fields, name: string): boolean =>
  listOf(rule['matches'])
    .flatMap((match) => listOf(fieldsOf(match)['headers']))
    .some((header) => textOf(fieldsOf(header)['name'])?.toLowerCase() === name.toLowerCase());

/** One header more outranks the user's rule, and nothing that has a longer path: as they are ordered across routes. */
const ruleFor = (rule: Fields, service: string, condition: Fields): Fields => {
  const { sessionPersistence: _held, filters, ...rest } = rule;
  // Mirrors of the rollout copy nothing yet, and never what testers send.
  const kept = listOf(filters).filter((filter) => fieldsOf(fieldsOf(filter)['requestMirror'])['percent'] !== 0);
  const matches = listOf(rule['matches']);
  return {
    ...rest,
    ...(kept.length === 0 ? {} : { filters: kept }),
    matches: (matches.length === 0 ? [{}] : matches).map((match) => ({
      ...fieldsOf(match),
      headers: [condition, ...listOf(fieldsOf(match)['headers'])],
    })),
    backendRefs: listOf(rule['backendRefs'])
      .map(fieldsOf)
      .filter(leadsTo(service))
      .map(({ weight: _weight, ...entry }) => entry),
  };
};

/** https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule: order of matches, also between routes. */
const previewRoute: PreviewRoute = {
  isOf: (route) => PREVIEW_KINDS.includes(route.kind) && GROUPS.includes(groupOf(route)),
  copy: (object, service, cohort) => {
    const condition = conditionOf(cohort);
    const all = rulesOf(object);
    const rules = all.filter((rule) => listOf(rule['backendRefs']).map(fieldsOf).some(leadsTo(service)));
    if (rules.length === 0) return problem(`no rule routes to Service ${service}`);
    const taken = rules.some((rule) => alreadyMatches(rule, String(condition['name'])));
    if (taken) return problem(`its rules already match on the header ${condition['name']}`);
    const others = matchesIn(all.filter((rule) => !rules.includes(rule)));
    if (others.some((match) => matchesIn(rules).some((own) => wouldLose(match, own, true)))) return problem(LOSES);
    const spec = copyOf({
      ...fieldsOf(object['spec']),
      rules: rules.map((rule) => ruleFor(rule, service, condition)),
    });
    return ok({ labels: copiedLabels(object), fields: { spec } });
  },
  address: (object, service) => {
    const host = textOf(listOf(fieldsOf(object['spec'])['hostnames'])[0]);
    const [rule] = rulesOf(object).filter((one) => listOf(one['backendRefs']).map(fieldsOf).some(leadsTo(service)));
    const path = fieldsOf(fieldsOf(listOf(rule?.['matches'])[0])['path']);
    return host === null ? null : `${host}${textOf(path['value']) ?? '/'}`;
  },
  names: (copy) =>
    rulesOf(copy).flatMap((rule, at) =>
      listOf(rule['backendRefs']).map(
        (entry, index) =>
          [`/spec/rules/${at}/backendRefs/${index}/name`, textOf(fieldsOf(entry)['name']) ?? ''] as const,
      ),
    ),
  status: ({ ref, object }) => acceptance({ ref, object, rules: [] }),
};

const mirrorOf = (filter: unknown): Fields => fieldsOf(fieldsOf(filter)['requestMirror']);

const stableIn = (rule: Fields, service: string): Fields | undefined =>
  listOf(rule['backendRefs']).map(fieldsOf).find(leadsTo(service));

/**
 * The filter RequestMirror with `percent`, standard since Gateway API 1.3:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprequestmirrorfilter
 */
const mirrorRules: MirrorRules = {
  cannot: (object) => {
    if (object.kind !== 'HTTPRoute' || groupOf(object) !== 'gateway.networking.k8s.io')
      return `${object.kind} does not support percentage-based mirroring`;
    const without = statusesOf(object)
      .map(({ controllerName }) => profileOf(controllerName))
      .find(({ mirrors }) => mirrors !== true);
    return without === undefined ? null : `${without.title} is not known to support percentage-based mirroring`;
  },
  rules: (object, service, canaryService) =>
    rulesOf(object).flatMap((rule, index) => {
      const entry = stableIn(rule, service);
      if (entry === undefined) return [];
      const at = `/spec/rules/${index}/filters`;
      const filters = listOf(rule['filters']);
      const own = filters.findIndex((filter) => fieldsOf(mirrorOf(filter)['backendRef'])['name'] === canaryService);
      const made = (percent: number) =>
        copyOf({
          type: 'RequestMirror',
          requestMirror: { backendRef: { name: canaryService, port: entry['port'] }, percent },
        });
      return [
        {
          share: own < 0 ? null : Math.round(Number(mirrorOf(filters[own])['percent'] ?? 100) * 100),
          identity: own < 0 ? [] : [testOf(`${at}/${own}/requestMirror/backendRef/name`, canaryService)],
          put: (share) => {
            if (own >= 0) return [addAt(`${at}/${own}/requestMirror/percent`, share / 100)];
            return [filters.length === 0 ? addAt(at, [made(share / 100)]) : addAt(`${at}/-`, made(share / 100))];
          },
          remove: [removeAt(filters.length === 1 ? at : `${at}/${own}`)],
        },
      ];
    }),
};

const GROUP = 'gateway.networking.k8s.io';

const kindOf = (kind: string, plural: string, versions: readonly string[]): RouteKind => ({
  apiVersion: `${GROUP}/${versions[0]}`,
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions,
});

/**
 * Older versions where `rules[].backendRefs` and the status have the same fields. Linkerd's own HTTPRoute is the kind of the
 * same name before its clusters had the Gateway API: https://linkerd.io/2/reference/httproute/
 */
const KINDS: readonly RouteKind[] = [
  kindOf('HTTPRoute', 'httproutes', ['v1']),
  kindOf('GRPCRoute', 'grpcroutes', ['v1']),
  kindOf('TLSRoute', 'tlsroutes', ['v1', 'v1alpha3', 'v1alpha2']),
  kindOf('TCPRoute', 'tcproutes', ['v1', 'v1alpha2']),
  {
    apiVersion: 'policy.linkerd.io/v1beta3',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    aliases: ['linkerdhttproute', 'linkerdhttproutes'],
    versions: ['v1beta3', 'v1beta2'],
  },
];

/** Few implementations serve it, and nobody has asked for its weights. */
const UDP_ROUTE: UnsplitKind = {
  apiVersion: `${GROUP}/v1`,
  kind: 'UDPRoute',
  plural: 'udproutes',
  versions: ['v1', 'v1alpha2'],
};

/**
 * Implementations have backends of their own kinds, which may be called as the Service is: Envoy Gateway's Backend
 * (https://gateway.envoyproxy.io/docs/tasks/traffic/backend), an InferencePool, a ServiceImport.
 */
const others: NonNullable<TrafficRouter['others']> = (object) => {
  const refs = listOf(fieldsOf(object['spec'])['rules']).flatMap((rule) => listOf(fieldsOf(rule)['backendRefs']));
  const other = refs.map(fieldsOf).find((ref) => !isService(ref));
  return other === undefined
    ? null
    : {
        whose: `routes to ${textOf(other['kind'])} ${textOf(other['name'])}, which is not a Service`,
        wayOut: 'point its backendRefs at the Service',
      };
};

const router = weightedRouter({
  name: 'gateway-api',
  title: 'Kubernetes Gateway API: HTTPRoute, GRPCRoute, TLSRoute, TCPRoute',
  dialects: KINDS.map(backendRefs),
  unsplit: [{ kind: UDP_ROUTE, leads: (object, service) => leadsBy({ rules }, object, service) }],
  rung: 'V1',
  settleMs: GENERIC.settleMs,
  settleOf: (routes) => settleOf(routes.map(({ object }) => object)),
  writes: ['`spec.rules[].backendRefs[].weight`', 'an entry of `spec.rules[].backendRefs` for the canary'],
});

/** Kubernetes Gateway API: the weights of `backendRefs` in its routes. */
export const gatewayApi: TrafficRouter = {
  ...withSticky(withPreview(withMirror(router, mirrorRules), [previewRoute]), stickyHttpRoute(rules)),
  others,
};
