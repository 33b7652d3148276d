// Negative matchers that exclude nothing.
import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import type { Matcher } from '../../promql/matcher.ts';
import { type LabelledSeries, readSelector } from '../../promql/selectors.ts';
import { excludesFailures, isStatus, prospectOf, SUCCESS_SPELLINGS } from '../../promql/statuses.ts';
import { codeOf, listed, shown } from './shown.ts';

/**
 * `code!~"5.."` takes every series that has no such label, or spells its failures otherwise: a share of successes is then
 * always whole. `found`: what the selector matches of stable.
 */
export const keepsFailures = (
  where: string,
  selector: string,
  found: readonly LabelledSeries[],
): readonly Finding[] => {
  const read = readSelector(selector);
  const matchers = read.ok && found.length > 0 ? read.value.matchers.filter(excludesFailures) : [];
  const problems = matchers.flatMap((matcher) => problemOf(matcher, found) ?? []);
  // One query may be written for apps with either of two labels.
  if (problems.length < matchers.length) return [];
  return problems.map(({ text, why, advice }) =>
    finding(
      'selector-keeps-failures',
      where,
      `${codeOf(text)} excludes nothing, so every failure counts as a success: ${why}.`,
      advice,
      { allow: METRIC_ALLOWANCES.unseen },
    ),
  );
};

const problemOf = (matcher: Matcher, found: readonly LabelledSeries[]) => {
  const { text, label, matches } = matcher;
  const values = [...new Set(found.flatMap(({ labels }) => labels[label] ?? []))];
  if (values.length === 0) {
    const names = found.flatMap(({ labels }) =>
      Object.keys(labels).filter((one) => one !== 'le' && isStatus(labels[one] ?? '')),
    );
    const advice =
      names.length === 0 ? 'Use a metric with a status label.' : `The status is in: ${listed([...new Set(names)])}.`;
    return { text, why: `no series of stable has the label ${shown(label)}`, advice };
  }
  const prospect = prospectOf({ ...matcher, matches: (value) => !matches(value) }, values);
  if (prospect.kind !== 'never' || prospect.instead === null) return null;
  return {
    text,
    why: `${shown(label)} is ${listed(values)}`,
    advice: `Use ${codeOf(prospect.instead.replace('=~', '!~'))}.`,
  };
};

/**
 * `status!="OK"` takes every request where a success is `200`. Only for a query that is above its `max` on stable: another may
 * mean all requests by it.
 */
export const keepsSuccesses = (
  where: string,
  selector: string,
  found: readonly LabelledSeries[],
): readonly Finding[] => {
  const read = readSelector(selector);
  return (read.ok ? read.value.matchers : []).flatMap(({ text, label, operator, matches }): readonly Finding[] => {
    const values = [...new Set(found.flatMap(({ labels }) => labels[label] ?? []))];
    const spelled = SUCCESS_SPELLINGS.find((spelling) => spelling.some((one) => values.includes(one)));
    const isAgainstSuccesses = operator.startsWith('!') && !SUCCESS_SPELLINGS.flat().every(matches);
    if (!isAgainstSuccesses || spelled === undefined || !spelled.every(matches)) return [];
    const instead = spelled.length === 1 ? `${label}!="${spelled[0]}"` : `${label}=~"5.."`;
    return [
      finding(
        'selector-keeps-successes',
        where,
        `${codeOf(text)} excludes no successes, so every request counts as a failure: ${shown(label)} is ${listed(values)}.`,
        `Use ${codeOf(instead)}.`,
        { allow: METRIC_ALLOWANCES.unseen },
      ),
    ];
  });
};
