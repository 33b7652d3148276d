import type { KubeObject } from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { status } from './status.ts';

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

/** By what a path is found: all behind a first `*` is looked at only then. */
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
export const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'ApisixRoute',
  copy: (object, service, cohort) => {
    const rules = httpOf(object);
    const ours = rules.filter((rule) => backendsTo(rule, service).length > 0);
    if (ours.length === 0) return problem(`no rule of spec.http leads to Service ${service}`);
    const rival = rivalOf(rules, service);
    if (rival >= 0)
      return problem(
        `spec.http[${rival}] has a path of the Service too, and would lose the requests that meet both; give it a \`priority\` that is higher by 2`,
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
