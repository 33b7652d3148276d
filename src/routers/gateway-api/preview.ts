import { groupOf } from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { LOSES, matchesIn, wouldLose } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { isService } from './backend-refs.ts';
import { acceptance } from './status.ts';

const KINDS = ['HTTPRoute', 'GRPCRoute'];
const GROUPS = ['gateway.networking.k8s.io', 'policy.linkerd.io'];

const conditionOf = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name, value: cohort.value }
    : { type: 'RegularExpression', name: 'Cookie', value: cookiePattern(cohort) };

export const rulesOf = (object: unknown): readonly Fields[] =>
  listOf(fieldsOf(fieldsOf(object)['spec'])['rules']).map(fieldsOf);

export const leadsTo =
  (service: string) =>
  (entry: Fields): boolean =>
    isService(entry) && entry['name'] === service && entry['weight'] !== 0;

/** Of headers that are named twice only the first counts (HTTPRouteMatch.headers), so a route's own would be lost. */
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
export const previewRoute: PreviewRoute = {
  isOf: (route) => KINDS.includes(route.kind) && GROUPS.includes(groupOf(route)),
  copy: (object, service, cohort) => {
    const condition = conditionOf(cohort);
    const all = rulesOf(object);
    const rules = all.filter((rule) => listOf(rule['backendRefs']).map(fieldsOf).some(leadsTo(service)));
    if (rules.length === 0) return problem(`no rule leads to Service ${service}`);
    const taken = rules.some((rule) => alreadyMatches(rule, String(condition['name'])));
    if (taken) return problem(`its rules ask for the header ${condition['name']} already`);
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
