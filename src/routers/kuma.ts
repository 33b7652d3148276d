import type { Finding } from '../findings/finding.ts';
import { addAt } from '../kube/objects/json-patch.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import { copiedLabels } from '../kube/objects/tracking.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { cookiePattern } from '../rollout/model/cohort-text.ts';
import type { Cohort } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { routeFinding, splitsConnections } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { LOSES, matchesIn, type PreviewRoute, type ServiceName, wouldLose } from './base/preview/dialect.ts';
import { withPreview } from './base/preview/sibling.ts';
import type { Dialect, Route, Sides } from './base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  readEntries,
  readRules,
  removeEntry,
  roleOf,
} from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

/** Labels of the MeshService that Kuma makes of a Service. https://kuma.io/docs/latest/networking/meshservice/ */
const NAME = 'kuma.io/display-name';
const NAMESPACE = 'k8s.kuma.io/namespace';

/** How an entry names a Service. */
export interface Named extends ServiceHost {
  /** The fields to set to reference another Service in the namespace. */
  readonly renamed: (service: string) => readonly (readonly [member: string, value: Json])[];
  readonly identity: Described['identity'];
}

/** `checkout_shop_svc_80`: the tag `kuma.io/service`, for meshes without MeshServices. https://kuma.io/docs/latest/production/dp-config/dpp-on-kubernetes/ */
const TAG = /^([a-z0-9-]+)_([a-z0-9-]+)_svc_([0-9]+)$/;

/** Resolves by name and namespace, tag, or labels (the only form from Kuma 3.0). null: not a single Service. */
const namedBy = (entry: Fields, ownNamespace: string): Named | null => {
  const name = textOf(entry['name']);
  const labels = entry['labels'];
  if (entry['kind'] !== 'MeshService') return null;
  if (name !== null) {
    const [, service, namespace, port] = TAG.exec(name) ?? [];
    const identity = ['/name'];
    if (service !== undefined && namespace !== undefined)
      return {
        name: service,
        namespace,
        identity,
        renamed: (other) => [['name', `${other}_${namespace}_svc_${port}`]],
      };
    const own = textOf(entry['namespace']) ?? ownNamespace;
    return { name, namespace: own, identity, renamed: (other) => [['name', other]] };
  }
  if (!isFields(labels)) return null;
  const [service, namespace] = [textOf(labels[NAME]), textOf(labels[NAMESPACE])];
  if (service === null || namespace === null) return null;
  const renamed = (other: string) => [['labels', copyOf(labels, { [NAME]: other })]] as const;
  return { name: service, namespace, identity: ['/labels'], renamed };
};

/** Names are in lower case: api/common/v1alpha1/header.go, HeaderName. */
const conditionOf = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name.toLowerCase(), value: cohort.value }
    : { type: 'RegularExpression', name: 'cookie', value: cookiePattern(cohort) };

const toOf = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['to']).map(fieldsOf);
const rulesOf = (to: Fields): readonly Fields[] => listOf(to['rules']).map(fieldsOf);
const refsOf = (rule: Fields): readonly Fields[] => listOf(fieldsOf(rule['default'])['backendRefs']).map(fieldsOf);
const headersOf = (match: Fields): readonly unknown[] => listOf(match['headers']);

const refsTo = (rule: Fields, service: string, namespace: string): readonly Fields[] =>
  refsOf(rule).filter((entry) => {
    const named = namedBy(entry, namespace);
    return named?.name === service && named.namespace === namespace && entry['weight'] !== 0;
  });

const ruleFor = (rule: Fields, backendRefs: readonly Fields[], condition: Fields): Fields => ({
  ...rule,
  matches: listOf(rule['matches'])
    .map(fieldsOf)
    .map((match) => ({ ...match, headers: [...headersOf(match), condition] })),
  default: { ...fieldsOf(rule['default']), backendRefs: backendRefs.map(({ weight: _weight, ...entry }) => entry) },
});

/** Labels that Kuma computes. The mesh label is set by the user. */
const isComputed = (key: string): boolean => /^(k8s\.)?kuma\.io\//.test(key) && key !== 'kuma.io/mesh';

/**
 * Rules of all policies for one destination are one list, in the order of the Gateway API: path, method, number of headers,
 * then of query parameters. https://github.com/kumahq/kuma at v2.14.3 (pkg/plugins/policies/meshhttproute:
 * plugin/v1alpha1/listeners.go, prepareRoutes; api/v1alpha1/compare.go, CompareMatch)
 */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'MeshHTTPRoute',
  copy: (object, service, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const condition = conditionOf(cohort);
    const isOurs = (rule: Fields): boolean => refsTo(rule, service, namespace).length > 0;
    const destinations = toOf(object).filter((to) => rulesOf(to).some(isOurs));
    if (destinations.length === 0) return problem(`no rule routes to Service ${service}`);
    for (const to of destinations) {
      const own = matchesIn(rulesOf(to).filter(isOurs));
      const others = matchesIn(rulesOf(to).filter((rule) => !isOurs(rule)));
      if (own.some((match) => headersOf(match).some((header) => fieldsOf(header)['name'] === condition['name'])))
        return problem(`its rules already match on the header ${condition['name']}`);
      if (others.some((match) => own.some((one) => wouldLose(match, one, false)))) return problem(LOSES);
    }
    const spec = copyOf({
      ...fieldsOf(object['spec']),
      to: destinations.map((to) => ({
        ...to,
        rules: rulesOf(to)
          .filter(isOurs)
          .map((rule) => ruleFor(rule, refsTo(rule, service, namespace), condition)),
      })),
    });
    const labels = Object.entries(copiedLabels(object)).filter(([key]) => !isComputed(key));
    return ok({ labels: Object.fromEntries(labels), fields: { spec } });
  },
  names: (copy) =>
    toOf(copy).flatMap((to, outer) =>
      rulesOf(to).flatMap((rule, inner) =>
        refsOf(rule).flatMap((entry, index): readonly ServiceName[] => {
          const named = namedBy(entry, copy.metadata.namespace ?? '');
          const [member] = named?.renamed('').map(([name]) => name) ?? [];
          if (named === null || member === undefined) return [];
          const at = `/spec/to/${outer}/rules/${inner}/default/backendRefs/${index}/${member}`;
          return [[at, named.name, (service) => named.renamed(service)[0]?.[1] ?? null]];
        }),
      ),
    ),
};

const kindOf = (kind: string, plural: string): RouteKind => routeKind('kuma.io/v1alpha1', kind, plural);

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described => {
    const { weight: _weight, ...rest } = entry;
    const named = namedBy(entry, namespace);
    const port = countOf(entry['port']);
    const tag = TAG.exec(textOf(entry['name']) ?? '')?.[3];
    return {
      role: roleOf(named, sides),
      name: named?.name ?? textOf(entry['name']) ?? textOf(entry['kind']) ?? '?',
      pair: canonical([
        port,
        entry['sectionName'] ?? null,
        tag ?? null,
        { ...fieldsOf(entry['labels']), [NAME]: null },
      ]),
      key: canonical(rest),
      identity: [...(named?.identity ?? []), '/port'],
    };
  };

interface Place {
  readonly text: string;
  readonly at: string;
  readonly to: Fields;
  readonly rule: Fields;
}

/** Every rule of every destination. */
const placesOf = (spec: Fields): readonly Place[] | null => {
  const { to: list = [] } = spec;
  if (!Array.isArray(list)) return null;
  const places: Place[] = [];
  for (const [outer, to] of list.entries()) {
    const rules = fieldsOf(to)['rules'] ?? [];
    if (!Array.isArray(rules)) return null;
    for (const [inner, rule] of rules.entries()) {
      const text = `spec.to[${outer}].rules[${inner}]`;
      places.push({ text, at: `/spec/to/${outer}/rules/${inner}`, to: fieldsOf(to), rule: fieldsOf(rule) });
    }
  }
  return places;
};

const rules: Dialect['rules'] = (object, sides) => {
  const places = placesOf(fieldsOf(object['spec']));
  if (places === null) return problem('spec.to is not a list of destinations with a list of rules each');
  const namespace = object.metadata.namespace ?? sides.namespace;
  return readRules(places, ({ text, at, to, rule }, index) => {
    const refs = fieldsOf(rule['default'])['backendRefs'] ?? [];
    const backends = readEntries(refs, `${at}/default/backendRefs`, describe(namespace, sides));
    if (backends === null) return `${text}.default.backendRefs is not a list of backends with integer weights`;
    const signature = canonical([to['targetRef'], to['hostnames'], rule['matches']]);
    return { index, text, signature, backends, form: null };
  });
};

const isRedirect = (rule: Fields): boolean =>
  listOf(fieldsOf(rule['default'])['filters']).some((filter) => fieldsOf(filter)['type'] === 'RequestRedirect');

/** Rules that lead to stable by their destination alone, for every port of it: there is no entry to copy. */
const implicitPlaces = (object: KubeObject, sides: Sides): readonly Place[] =>
  (placesOf(fieldsOf(object['spec'])) ?? []).filter(({ to, rule }) => {
    const isEmpty = listOf(fieldsOf(rule['default'])['backendRefs']).length === 0;
    const named = namedBy(fieldsOf(to['targetRef']), object.metadata.namespace ?? sides.namespace);
    return isEmpty && !isRedirect(rule) && roleOf(named, sides) === 'stable';
  });

const implicitFindings = ({ object, ref }: Route, sides: Sides): readonly Finding[] =>
  implicitPlaces(object, sides).map(({ text }) =>
    routeFinding(
      'kuma-no-backend-refs',
      { ref },
      `: ${text} has no backendRefs, so its traffic to Service ${sides.service} cannot be weighted`,
      `Add \`backendRefs: [{ kind: MeshService, name: ${sides.service}, namespace: ${sides.namespace}, port: PORT }]\`.`,
    ),
  );

/** Tags select versions within one Service, so the Service alone does not identify stable's pods. */
const subsetFindings = ({ object, ref }: Route, sides: Sides): readonly Finding[] =>
  (placesOf(fieldsOf(object['spec'])) ?? []).flatMap(({ text, rule }) => {
    const isSubset = listOf(fieldsOf(rule['default'])['backendRefs'])
      .map(fieldsOf)
      .some(
        (entry) =>
          entry['kind'] === 'MeshServiceSubset' &&
          roleOf(namedBy({ ...entry, kind: 'MeshService' }, ref.namespace), sides) === 'stable',
      );
    if (!isSubset) return [];
    const message = `: ${text} splits Service ${sides.service} by tags (MeshServiceSubset), which Kuma 3.0 rejects`;
    const advice = 'Reference the whole Service with `kind: MeshService`.';
    return [routeFinding('kuma-subset', { ref }, message, advice)];
  });

const check: NonNullable<Dialect['check']> = (route, sides, claimed) => {
  const { object, ref } = route;
  const { labels = {} } = object.metadata;
  const { kind = 'Mesh' } = fieldsOf(fieldsOf(object['spec'])['targetRef']);
  // https://kuma.io/docs/latest/production/deployment/multi-zone/: a zone gets copies, and puts them back when they are changed.
  if (labels['kuma.io/origin'] === 'global')
    return [
      routeFinding(
        'route-owned-by-controller',
        route,
        ' is synced from the global control plane (label kuma.io/origin), which would revert any change',
        `Create a ${ref.kind} in this zone, in namespace ${sides.namespace}.`,
      ),
    ];
  if (claimed) return [];
  return [
    ...implicitFindings(route, sides),
    ...subsetFindings(route, sides),
    ...(kind === 'Mesh'
      ? []
      : [
          routeFinding(
            'route-partial-split',
            route,
            ' applies only to some proxies (spec.targetRef). Other callers stay on stable',
          ),
        ]),
    // https://kuma.io/docs/latest/policies/introduction/#producer-consumer-model
    ...(labels['kuma.io/policy-role'] === 'consumer'
      ? [
          routeFinding(
            'route-partial-split',
            route,
            ' is a consumer policy. Callers in other namespaces stay on stable',
          ),
        ]
      : []),
    ...(ref.kind === 'MeshTCPRoute' ? [splitsConnections({ ref })] : []),
  ];
};

/** https://kuma.io/docs/latest/policies/meshhttproute/ (weight: 0 to 4294967295, relative, 1 when absent) */
const dialectOf = (kind: RouteKind): Dialect => ({
  kind,
  // Envoy refuses a route whose weights add up to more than 4294967295: dozens of these do not.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules,
  leads: (object, sides) => implicitPlaces(object, sides).length > 0 || null,
  insert: (_rule, stable, { canary }, { namespace, canaryService }) => {
    const named = canaryService === null ? [] : (namedBy(stable.fields, namespace)?.renamed(canaryService) ?? []);
    return [addAfter(stable, copyOf(stable.fields, { ...Object.fromEntries(named), weight: canary }))];
  },
  remove: removeEntry,
  rename: ({ at, fields }, { namespace, service }) =>
    service === null
      ? []
      : (namedBy(fields, namespace)?.renamed(service) ?? []).map(([member, value]) => addAt(`${at}/${member}`, value)),
  check,
  fields: ({ text }, { service, canaryService }, multiplied) => {
    const list = `${text}.default.backendRefs`;
    return [`${list}[${canaryService}]`, multiplied ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const router = weightedRouter({
  name: 'kuma',
  title: 'Kuma and Kong Mesh: MeshHTTPRoute and MeshTCPRoute',
  dialects: [kindOf('MeshHTTPRoute', 'meshhttproutes'), kindOf('MeshTCPRoute', 'meshtcproutes')].map(dialectOf),
  // The policy has no status for the proxies. That would need the DataplaneInsights of all callers.
  rung: 'V0',
  settleMs: 15_000,
  writes: [
    '`spec.to[].rules[].default.backendRefs[].weight`',
    'an entry of `spec.to[].rules[].default.backendRefs` for the canary',
  ],
});

/** Kuma and Kong Mesh: the weights of their policies for routes. The canary's MeshService comes from its Service. */
export const kuma: TrafficRouter = withPreview(router, [previewRoute]);
