import { addAt } from '../../kube/objects/json-patch.ts';
import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import { canonical, type Fields, fieldsOf, isFields } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { Backend, Dialect, Rule, Sides } from '../base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  NONE_IF_ABSENT,
  readEntries,
  removeEntry,
} from '../base/weighted/entries.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { checkVirtualService } from './check.ts';
import { destinationOf, forCanary, roleOfHost, stableSubsets } from './destinations.ts';
import { isPreviewRule } from './preview.ts';
import { analysis } from './status.ts';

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

/** More than a plan ever writes, so that a weight of 0 is told from one that was written. */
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
      if (backends === null) return problem(`${text}.route is not a list of destinations with whole weights from 0 on`);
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
export const virtualService: Dialect = {
  kind: {
    apiVersion: 'networking.istio.io/v1',
    kind: 'VirtualService',
    plural: 'virtualservices',
    aliases: ['virtualservice', 'virtualservices'],
    versions: ['v1', 'v1beta1', 'v1alpha3'],
  },
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // Two destinations of which one has 0: Envoy is told the other one alone.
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
