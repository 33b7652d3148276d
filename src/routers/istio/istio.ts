import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectCache,
  objectIn,
  objectRef,
  refText,
} from '../../kube/objects/objects.ts';
import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { existingRoutes } from '../base/kinds.ts';
import { type MirrorRules, withMirror } from '../base/mirror/router.ts';
import type { PreviewRules } from '../base/preview/dialect.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withSticky } from '../base/sticky/router.ts';
import type { Backend, Dialect, Rule, Sides } from '../base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  NONE_IF_ABSENT,
  readEntries,
  removeEntry,
} from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { analysis, checkVirtualService } from './check.ts';
import { destinationOf, forCanary, roleOfHost, stableSubsets } from './destinations.ts';
import { stickyVirtualService } from './sticky.ts';

/** The name prefix of our rules. The Service name follows, because rollouts can share a route. */
const NAME = 'canary-rollout-preview-';

const isPreviewRule = (rule: unknown): boolean => textOf(fieldsOf(rule)['name'])?.startsWith(NAME) === true;

const httpOf = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['http']).map(fieldsOf);

/** Headers are named in lower case: https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPMatchRequest */
const conditionOf = (cohort: Cohort): readonly [name: string, match: Fields] =>
  cohort.kind === 'header'
    ? [cohort.name.toLowerCase(), { exact: cohort.value }]
    : ['cookie', { regex: cookiePattern(cohort) }];

/** A weight of 0 counts as everything where the destination is alone. */
const stableIn = (rule: Fields, namespace: string, service: string): Fields | null => {
  const route = listOf(rule['route']).map(fieldsOf);
  const isStable = (entry: Fields): boolean => {
    const { host } = destinationOf(entry) ?? {};
    const found = host === undefined ? null : serviceOfHost(host, namespace);
    return found?.name === service && found.namespace === namespace;
  };
  return route.find((entry) => isStable(entry) && (route.length === 1 || Number(entry['weight'] ?? 0) > 0)) ?? null;
};

const ruleFor = (
  rule: Fields,
  entry: Fields,
  names: { readonly service: string; readonly to: string },
  cohort: Cohort,
): Fields => {
  const [name, match] = conditionOf(cohort);
  const matches = listOf(rule['match']).map(fieldsOf);
  const { weight: _weight, destination, ...rest } = entry;
  const mirrors = listOf(rule['mirrors']).filter((one) => fieldsOf(fieldsOf(one)['percentage'])['value'] !== 0);
  // Subsets are those of stable's host.
  const { subset: _subset, ...where } = fieldsOf(destination);
  const { mirrors: _mirrors, ...others } = rule;
  return {
    ...others,
    // The rollout's mirrors are inactive at this point, and never copy preview requests.
    ...(mirrors.length === 0 ? {} : { mirrors }),
    name: `${NAME}${names.service}`,
    match: (matches.length === 0 ? [{}] : matches).map((one) => ({
      ...one,
      headers: { ...fieldsOf(one['headers']), [name]: match },
    })),
    route: [{ ...rest, destination: { ...where, host: hostForService(textOf(where['host']) ?? '', names.to) } }],
  };
};

/** Matching on presence or absence counts too, because a copy with our condition would match nothing. */
const alreadyMatches = (rule: Fields, name: string): boolean =>
  listOf(rule['match'])
    .map(fieldsOf)
    .flatMap(({ headers, withoutHeaders }) => Object.keys({ ...fieldsOf(headers), ...fieldsOf(withoutHeaders) }))
    .some((header) => header.toLowerCase() === name);

/** The first matching rule wins, so ours go before the rules that they copy. */
const previewRules: PreviewRules = {
  open: (object, service, to, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const [name] = conditionOf(cohort);
    const found = httpOf(object).flatMap((rule, index) => {
      const entry = isPreviewRule(rule) ? null : stableIn(rule, namespace, service);
      return entry === null ? [] : [{ rule, index, entry }];
    });
    if (found.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    if (found.some(({ rule }) => alreadyMatches(rule, name)))
      return problem(`its rules already match on the header ${name}`);
    // From the last on, so that no index moves before it is used.
    return ok(
      [...found]
        .reverse()
        .map(({ rule, index, entry }) =>
          addAt(`/spec/http/${index}`, copyOf(ruleFor(rule, entry, { service, to }, cohort))),
        ),
    );
  },
  address: (object, service) => {
    const host = textOf(listOf(fieldsOf(object['spec'])['hosts'])[0]);
    const rule = httpOf(object).find((one) => stableIn(one, object.metadata.namespace ?? '', service) !== null);
    const uri = fieldsOf(fieldsOf(listOf(rule?.['match'])[0])['uri']);
    return host === null || host.startsWith('*')
      ? null
      : `${host}${textOf(uri['prefix']) ?? textOf(uri['exact']) ?? '/'}`;
  },
  rules: (object, service) =>
    httpOf(object).flatMap((rule, index) => {
      if (textOf(rule['name']) !== `${NAME}${service}`) return [];
      const at = `/spec/http/${index}`;
      const { host = '' } = destinationOf(listOf(rule['route'])[0]) ?? {};
      return [
        {
          service: host.split('.')[0] ?? '',
          identity: [testOf(`${at}/name`, `${NAME}${service}`)],
          point: (to) => [addAt(`${at}/route/0/destination/host`, hostForService(host, to))],
          remove: [removeAt(at)],
        },
      ];
    }),
  fields: (_object, service) => [`spec.http[${NAME}${service}]`],
};

const hostOf = (mirror: unknown): string => destinationOf(mirror)?.host ?? '';

/**
 * `mirrors` beside `route`; an explicit 0 makes no copies, an absent percentage copies everything (istio
 * pilot/pkg/networking/core/route/route.go, MirrorPercentByPolicy).
 */
const mirrorRules: MirrorRules = {
  cannot: (object, service) => {
    const rules = httpOf(object).filter((rule) => stableIn(rule, object.metadata.namespace ?? '', service) !== null);
    if (rules.length === 0) return `no rule in spec.http routes to Service ${service}`;
    // istio, pkg/config/validation: HTTP route cannot contain both mirror and mirrors.
    return rules.some((rule) => rule['mirror'] !== undefined)
      ? 'a rule uses `mirror`, which cannot be combined with `mirrors`. Convert it to `mirrors`'
      : null;
  },
  rules: (object, service, canaryService) =>
    httpOf(object).flatMap((rule: Fields, index) => {
      const entry = isPreviewRule(rule) ? null : stableIn(rule, object.metadata.namespace ?? '', service);
      if (entry === null) return [];
      const host = hostForService(textOf(fieldsOf(entry['destination'])['host']) ?? '', canaryService);
      const at = `/spec/http/${index}/mirrors`;
      const mirrors = listOf(rule['mirrors']);
      const own = mirrors.findIndex((mirror) => hostOf(mirror) === host);
      const { subset: _subset, ...destination } = fieldsOf(entry['destination']);
      const made = (value: number) => copyOf({ destination: { ...destination, host }, percentage: { value } });
      return [
        {
          share:
            own < 0 ? null : Math.round(Number(fieldsOf(fieldsOf(mirrors[own])['percentage'])['value'] ?? 100) * 100),
          identity: own < 0 ? [] : [testOf(`${at}/${own}/destination/host`, host)],
          put: (share) => {
            if (own >= 0) return [addAt(`${at}/${own}/percentage`, { value: share / 100 })];
            return [mirrors.length === 0 ? addAt(at, [made(share / 100)]) : addAt(`${at}/-`, made(share / 100))];
          },
          remove: [removeAt(mirrors.length === 1 ? at : `${at}/${own}`)],
        },
      ];
    }),
};

const SECTIONS = ['http', 'tls', 'tcp'] as const;

const describe = (list: unknown, namespace: string, sides: Sides): ((entry: Fields) => Described | null) => {
  const subsets = stableSubsets(list, namespace, sides);
  return (entry) => {
    const destination = destinationOf(entry);
    if (destination === null) return null;
    const { host, port, subset } = destination;
    const role = roleOfHost(host, namespace, sides);
    const name = host.slice(0, 100);
    return {
      role: role === 'stable' && !subsets.has(subset) ? 'foreign' : role,
      name: subset === null ? name : `${name} (subset ${subset.slice(0, 63)})`,
      pair: String(port),
      key: canonical([serviceOfHost(host, namespace) ?? host, port, subset]),
      identity: ['/destination/host', '/destination/subset', '/destination/port/number'],
    };
  };
};

/** Larger than any planned weight, so that weight 0 can be distinguished from a written one. */
const EVERYTHING = 1_000_000;

/** The only destination of a rule gets everything, also with a weight of 0 (pilot/pkg/networking/core/route). */
const alone = (backends: readonly Backend[]): readonly Backend[] =>
  backends.map((backend) =>
    backends.length === 1 && backend.weight === 0 ? { ...backend, weight: EVERYTHING } : backend,
  );

const rules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const namespace = object.metadata.namespace ?? sides.namespace;
  const found: Rule[] = [];
  for (const section of SECTIONS) {
    const list = spec[section] ?? [];
    if (!Array.isArray(list)) return problem(`spec.${section} is not a list`);
    for (const [index, fields] of list.entries()) {
      if (isPreviewRule(fields)) continue;
      const text = `spec.${section}[${index}]`;
      // A rule that redirects, answers itself or delegates has none.
      const route = isFields(fields) ? (fields['route'] ?? []) : null;
      const at = `/spec/${section}/${index}/route`;
      const backends = readEntries(route, at, describe(route, namespace, sides), NONE_IF_ABSENT);
      if (backends === null)
        return problem(`${text}.route is not a list of destinations with non-negative integer weights`);
      const { name, match } = fieldsOf(fields);
      found.push({ index, text, signature: canonical([section, name, match]), backends: alone(backends), form: null });
    }
  }
  return ok(found);
};

/**
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPRouteDestination (weight: relative to the
 * sum; 0 when absent, but everything where there is one destination). Old versions took only weights whose sum is 100.
 * The sum has to fit 32 bits in Envoy.
 */
const virtualService: Dialect = {
  kind: {
    apiVersion: 'networking.istio.io/v1',
    kind: 'VirtualService',
    plural: 'virtualservices',
    aliases: ['virtualservice', 'virtualservices'],
    versions: ['v1', 'v1beta1', 'v1alpha3'],
  },
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // If one of two destinations has weight 0, Envoy gets only the other.
  zeroWeightEntry: true,
  rules,
  noneIfAbsent: true,
  insert: (_rule, stable, { canary }, sides) => [
    addAfter(stable, copyOf(stable.fields, { destination: copyOf(forCanary(stable.fields, sides)), weight: canary })),
  ],
  remove: removeEntry,
  rename: ({ at, fields }, { service, subsets }) => {
    const { host, subset } = destinationOf(fields) ?? {};
    const own = subset === null ? (subsets?.own.slice(0, 1) ?? []) : [];
    return service === null || host === undefined
      ? []
      : [
          addAt(`${at}/destination/host`, hostForService(host, service)),
          ...own.map((name) => addAt(`${at}/destination/subset`, name)),
        ];
  },
  check: checkVirtualService,
  status: analysis,
  fields: (rule, { canaryService }, multiplied) => {
    const entry = (host: string): string => `${rule.text}.route[destination.host=${host}]`;
    const hosts = [...new Set(ofRole(rule, 'stable').flatMap(({ fields }) => destinationOf(fields)?.host ?? []))];
    return [
      ...hosts.map((host) => entry(hostForService(host, canaryService ?? ''))),
      ...(multiplied ? [`${rule.text}.route[].weight`] : hosts.map((host) => `${entry(host)}.weight`)),
    ];
  },
};

const MODE = 'istio.io/dataplane-mode';
/** Set on each pod that ztunnel has taken over, also where the label is the namespace's (istio.io/api, annotations). */
const REDIRECTED = 'ambient.istio.io/redirection';

/** Stable's pods, if the poll read any. */
const podsOf = (cache: ObjectCache, deployment: KubeObject): readonly KubeObject[] => {
  const selector = Object.entries(asKind('Deployment', deployment).spec?.selector?.matchLabels ?? {});
  return [...cache.lists.values()]
    .flat()
    .filter(({ kind }) => kind === 'Pod')
    .filter(
      ({ metadata }) => selector.length > 0 && selector.every(([key, value]) => metadata.labels?.[key] === value),
    );
};

const isAmbient = (cache: ObjectCache, target: Target): boolean => {
  const stable = objectIn(cache, objectRef(DEPLOYMENT, target.namespace, target.deployment));
  if (stable === null) return false;
  const mode = asKind('Deployment', stable).spec?.template.metadata?.labels?.[MODE];
  if (mode !== undefined) return mode === 'ambient';
  return podsOf(cache, stable).some(({ metadata }) => metadata.annotations?.[REDIRECTED] === 'enabled');
};

/** Gateways apply a VirtualService themselves; the proxies of the mesh (`mesh`, the default) do so where there are any. */
const isForMesh = (object: KubeObject): 'only' | 'too' | 'not' => {
  const { gateways, hosts } = fieldsOf(object['spec']);
  const names = listOf(gateways);
  // A delegate has no hosts, and inherits the gateways of its root.
  if (listOf(hosts).length === 0) return 'too';
  if (names.length === 0 || names.every((name) => name === 'mesh')) return 'only';
  return names.includes('mesh') ? 'too' : 'not';
};

/**
 * https://istio.io/latest/docs/ambient/usage/waypoint/: without a sidecar, and without a waypoint, nobody reads weights for
 * calls inside the mesh; VirtualService with waypoints is alpha.
 */
const checkAmbient = (cache: ObjectCache, target: Target): readonly Finding[] => {
  if (!isAmbient(cache, target)) return [];
  return existingRoutes(cache, target).flatMap(({ ref, object }) => {
    const reach = isForMesh(object);
    if (reach === 'not') return [];
    const where = refText(ref);
    const fact = `The pods of Deployment ${target.deployment} are in Istio ambient mode, where in-mesh calls ignore a VirtualService unless a waypoint supports it`;
    return [
      finding(
        'istio-ambient',
        where,
        `${where}: ${fact}${reach === 'only' ? '' : '. Calls through a gateway are split'}`,
        `Create an HTTPRoute with \`parentRefs: [{group: "", kind: Service, name: ${target.service}}]\` and a waypoint for the Service (label istio.io/use-waypoint). Then set \`route: httproute/NAME\`.`,
        reach === 'only' ? { allow: 'ambient' } : { severity: 'warning' },
      ),
    ];
  });
};

const router = weightedRouter({
  name: 'istio',
  title: 'Istio: VirtualService',
  dialects: [virtualService],
  // A VirtualService has no status unless istiod analyses, and that says nothing of what proxies have.
  rung: 'V0',
  // istiod waits for 100 ms without any change in the mesh, 10 s at most (PILOT_DEBOUNCE_AFTER, _MAX), then sends it to all
  // proxies. Measured: 0.1 to 0.7 s with few of them. Large meshes need seconds; `drain` is for what is later than this.
  settleMs: 5000,
  writes: [
    '`spec.http[].route[].weight`, `spec.tls[].route[].weight`, `spec.tcp[].route[].weight`',
    'an entry of that `route` for the canary',
  ],
  reads: (target) => [objectRef(DEPLOYMENT, target.namespace, target.deployment)],
  checkRelated: checkAmbient,
});

/** Istio's own API: the weights of destinations in VirtualServices. */
export const istio: TrafficRouter = {
  ...withSticky(withPreviewRules(withMirror(router, mirrorRules), previewRules), stickyVirtualService(rules)),
  bySubsets: true,
};
