import type { RuleId } from '../../findings/catalog/index.ts';
import {
  type Expression,
  isCall,
  isOperator,
  parseQuery,
  partsOf,
  type Selector,
  selectorsOf,
} from '../../promql/expression.ts';
import type { Matcher } from '../../promql/matcher.ts';
import { patternInstead } from '../../promql/statuses.ts';
import { placeholdersIn } from '../../rollout/model/placeholders.ts';
import { quote } from '../text/words.ts';
import { selectsByVersion } from './syntax.ts';

export interface MeaningProblem {
  readonly rule: RuleId;
  readonly message: string;
  /** The expression alone proves it. Otherwise the query may be right as it is, and this is only a warning. */
  readonly isSure: boolean;
  /** A query that confirms it by returning nothing. */
  readonly probe?: string;
}

/** What a valid query does that is probably not intended: whatever a version does, it would look well, or have no data. */
export const meaningProblems = (query: string): readonly MeaningProblem[] => {
  const expression = parseQuery(query);
  const parts = partsOf(expression);
  const each = (of: (matcher: Matcher, selector: Selector) => MeaningProblem | null): readonly MeaningProblem[] =>
    selectorsOf(expression).flatMap((selector) => selector.matchers.flatMap((one) => of(one, selector) ?? []));
  const found = [
    ...each(variableIn),
    ...each(patternAsText),
    ...(parts.some((part) => isOperator(part, 'unless')) ? [] : each(ofOneVersion).slice(0, 1)),
    ...parts.flatMap((part) => quantileWithoutBounds(part) ?? []),
  ];
  return [...new Map(found.map((problem) => [problem.message, problem])).values()];
};

const probeOf = ({ text, matches }: Matcher, { metric }: Selector): Pick<MeaningProblem, 'probe'> =>
  metric === null || matches('') ? {} : { probe: `count({__name__=${JSON.stringify(metric)}, ${text}})` };

/** `$namespace` of a dashboard or a shell. Later in a value, as in `/products/$id`, a `$` is an ordinary character. */
const VARIABLE = /^\$\{?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)\}/;
/** In a regular expression `$` is the end of the text, so no letter can follow it. */
const AFTER_THE_END = /^[\w.*+/-]*\$\{?([A-Za-z_]\w*)[^|]*$/;

const variableIn = (matcher: Matcher, selector: Selector): MeaningProblem | null => {
  const { operator, value } = matcher;
  const impossible = operator === '=~' ? AFTER_THE_END.exec(value)?.[1] : undefined;
  const name = impossible ?? VARIABLE.exec(value)?.slice(1).join('');
  if (name === undefined) return null;
  const instead = value.startsWith('/')
    ? 'in a regular expression, write `[$]` for a dollar sign'
    : 'write `{{pods}}` for the pods of each version, and `{{namespace}}`, `{{deployment}}` or `{{service}}` for their names';
  const message = `nothing fills in ${quote(`$${name}`)} here; ${instead}`;
  return {
    rule: 'query-unexpanded-variable',
    message,
    isSure: impossible !== undefined,
    ...probeOf(matcher, selector),
  };
};

/** As Flagger's queries name a version: https://github.com/fluxcd/flagger/issues/739. Among alternatives another may match. */
const ofOneVersion = (matcher: Matcher, selector: Selector): MeaningProblem | null => {
  const { operator, value } = matcher;
  const [name] = placeholdersIn(value).flatMap(({ name, from, to }) => {
    const suffix = ['deployment', 'service'].includes(name) ? /^-(?:primary|canary)\b/.exec(value.slice(to)) : null;
    return suffix === null ? [] : [value.slice(from, to) + suffix[0]];
  });
  if (name === undefined || operator.startsWith('!') || value.includes('|')) return null;
  const message = `${quote(name)} is not the name of a version: the query is asked once for each, and the placeholder is its whole name; write it for one version, and compare with stable by \`max-increase\`, or by \`requests\` and \`failures\``;
  return { rule: 'query-version-suffix', message, isSure: false, ...probeOf(matcher, selector) };
};

/** Preflight refuses it where stable's series show that the label holds status codes. */
const patternAsText = (matcher: Matcher): MeaningProblem | null => {
  const instead = patternInstead(matcher);
  if (instead === null) return null;
  return {
    rule: 'query-regex-as-literal',
    message: `${quote(matcher.text)} compares with the literal text; for a regular expression write ${quote(instead)}`,
    isSure: false,
  };
};

/** `vmrange` is what VictoriaMetrics has instead: https://github.com/VictoriaMetrics/metrics/issues/44 */
const BOUNDS = ['le', 'vmrange'];

/** Of native histograms a quantile needs no label; those have no `_bucket` series. */
const quantileWithoutBounds = (expression: Expression): MeaningProblem | null => {
  const sum = isCall(expression, 'histogram_quantile') ? expression.args[1] : undefined;
  if (sum?.kind !== 'call' || !isCall(sum, 'sum', 'avg', 'max', 'min')) return null;
  if (!selectorsOf(sum).some(({ metric }) => metric?.endsWith('_bucket'))) return null;
  const { grouping } = sum;
  if (grouping !== null && grouping.labels.some((label) => BOUNDS.includes(label)) !== grouping.isExcluding)
    return null;
  const message =
    'the aggregation drops the label `le`, without which `histogram_quantile` gives nothing; write `sum by (le) (…)`';
  return { rule: 'quantile-without-le', message, isSure: true };
};

/** Labels that say whose series they are, by the name of the workload or its Service: the canary's are called otherwise. */
const WHOSE =
  /^(?:app|k8s_app|app_kubernetes_io_(?:name|instance)|deployment|k8s_deployment_name|kubernetes_name|workload|service|job|destination_(?:app|workload|service|service_name))$/;

/** The matcher by which a query appears to read stable alone, whichever version it is asked about; null: there is none. */
export const ofStableAlone = (query: string, deployment: string): string | null =>
  matchersFor(query, deployment).find(
    ({ label, value, matches }) =>
      WHOSE.test(label) &&
      !matches(`${deployment}-canary`) &&
      (matches(deployment) || (value.startsWith(`${deployment}.`) && value.includes('.svc'))),
  )?.text ?? null;

/**
 * The matcher by which a query appears to read both versions as one: OpenTelemetry's name of a service comes from the
 * environment, which the canary has too. The greatest or least of all pods would show a bad one. null: there is none.
 */
export const ofBothAsOne = (query: string, deployment: string): string | null =>
  isCall(parseQuery(query) ?? undefined, 'max', 'min', 'topk', 'bottomk')
    ? null
    : (matchersFor(query, deployment).find(({ label, matches }) => label === 'service_name' && matches(deployment))
        ?.text ?? null);

const matchersFor = (query: string, deployment: string): readonly Matcher[] =>
  selectsByVersion(query)
    ? []
    : selectorsOf(parseQuery(query))
        .flatMap(({ matchers }) => matchers)
        .filter(
          ({ operator, value }) => !operator.startsWith('!') && value.includes(deployment) && !value.includes('|'),
        );

/** Shorter ones the canary's pods may live to see. */
const LONG_AGO_MS = 3_600_000;

/** The `offset` by which a query reads the pods of a version before they existed; null: there is none, or `or` fills it in. */
export const beforeThePods = (query: string): string | null => {
  const parts = partsOf(parseQuery(query));
  if (parts.some((part) => isOperator(part, 'or', 'unless'))) return null;
  // The parser puts `offset` round a whole binary expression; it belongs to the last selector.
  const isOfPods = (part: Expression): boolean =>
    placeholdersIn(selectorsOf(part).at(-1)?.text ?? '').some(({ name }) => name === 'pods');
  const [found = null] = parts.flatMap((part) =>
    part.kind === 'shift' && (part.ms ?? 0) >= LONG_AGO_MS && isOfPods(part) ? [part.text] : [],
  );
  return found;
};
