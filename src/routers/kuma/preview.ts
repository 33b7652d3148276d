import type { KubeObject } from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRoute, ServiceName } from '../base/preview/dialect.ts';
import { LOSES, matchesIn, wouldLose } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { namedBy } from './names.ts';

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

/** What Kuma writes about an object; the mesh is the user's choice. */
const isComputed = (key: string): boolean => /^(k8s\.)?kuma\.io\//.test(key) && key !== 'kuma.io/mesh';

/**
 * Rules of all policies for one destination are one list, in the order of the Gateway API: path, method, number of headers,
 * then of query parameters. https://github.com/kumahq/kuma at v2.14.3 (pkg/plugins/policies/meshhttproute:
 * plugin/v1alpha1/listeners.go, prepareRoutes; api/v1alpha1/compare.go, CompareMatch)
 */
export const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'MeshHTTPRoute',
  copy: (object, service, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const condition = conditionOf(cohort);
    const isOurs = (rule: Fields): boolean => refsTo(rule, service, namespace).length > 0;
    const destinations = toOf(object).filter((to) => rulesOf(to).some(isOurs));
    if (destinations.length === 0) return problem(`no rule leads to Service ${service}`);
    for (const to of destinations) {
      const own = matchesIn(rulesOf(to).filter(isOurs));
      const others = matchesIn(rulesOf(to).filter((rule) => !isOurs(rule)));
      if (own.some((match) => headersOf(match).some((header) => fieldsOf(header)['name'] === condition['name'])))
        return problem(`its rules ask for the header ${condition['name']} already`);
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
