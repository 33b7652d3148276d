// Finds out from stable's series whose requests a query reads, and rewrites it to read one version at a time.

import { asBuiltInKind } from '../../base/kube/built-in.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import type { MeasuredSpec } from '../../base/model/metric-spec.ts';
import { canQuerySeparateVersions, findPlaceholders } from '../../base/model/placeholders.ts';
import type { Target } from '../../base/model/target.ts';
import {
  hasVersionPlaceholder,
  listExpressionSelectors,
  mapQueryMatchers,
  parsePromql,
} from '../../base/promql/expression.ts';
import { createLabelMatcher, type LabelMatcher, toMatcherPattern } from '../../base/promql/matcher.ts';
import { addSelectorMatchers, listQuerySelectors } from '../../base/promql/selectors.ts';
import { selectsOnlyErrors } from '../../base/promql/statuses.ts';

export type SeriesLabels = ReadonlyMap<string, string>;

export interface StableIdentity {
  readonly target: Target;
  readonly pods: readonly KubeObject[];
}

/** Replaces the last occurrence of a whole name. In a router's `NAMESPACE-NAME-PORT`, both may be the same. */
const replaceName = (text: string, name: string | null, replacement: string): string =>
  name === null
    ? text
    : text.replace(
        new RegExp(`^(.*)(?<![a-z0-9{])${name.replaceAll('.', '[.]')}(?![a-z0-9])`, 's'),
        (_, start) => start + replacement,
      );

const containsName = (text: string, name: string | null): boolean => replaceName(text, name, '') !== text;

/** Both versions have the same namespace, container names and URL paths, even if those contain the app's name. */
const mayNameVersion = ({ label, operator, value }: LabelMatcher): boolean =>
  !operator.startsWith('!') && !/namespace|container/.test(label) && !value.startsWith('/');

/** Replaces a version's Deployment or Service name in a query with the placeholder for it. */
export const replaceNamesWithPlaceholders = (query: string, deployment: string, service: string | null): string =>
  mapQueryMatchers(query, (matchers) =>
    matchers.map((matcher) => {
      const { label, operator, value } = matcher;
      if (!mayNameVersion(matcher) || value.includes('|')) return matcher;
      const isService = containsName(value, service) && (service !== deployment || label.includes('service'));
      const replaced = isService
        ? replaceName(value, service, '{{service}}')
        : replaceName(value, deployment, '{{deployment}}');
      return replaced === value ? matcher : createLabelMatcher(label, operator, replaced);
    }),
  );

export const isSameForBothVersions = ({ query, metricEndpoint, provider }: MeasuredSpec, target: Target): boolean => {
  const text = query + JSON.stringify(metricEndpoint ?? '');
  // Only Prometheus can be asked which series a query reads.
  if ((provider ?? metricEndpoint) !== undefined && containsName(text, target.canaryDeployment)) return false;
  return !canQuerySeparateVersions(text, target);
};

/** A sidecar's series have the name of the app's pod, but count no probes and include outgoing requests. */
const SIDECAR_METRIC = /^(?:istio|envoy)_/;

/** Returns the label that holds the names of stable's pods, or null if the series come from elsewhere. */
export const findStablePodLabel = (series: readonly SeriesLabels[], { pods }: StableIdentity): string | null => {
  const names = new Set(pods.map(({ metadata }) => metadata.name));
  const labels = series.flatMap((each) => [...each]).flatMap(([label, value]) => (names.has(value) ? label : []));
  return labels.includes('pod') ? 'pod' : (labels[0] ?? null);
};

export const isSidecarMetric = (selector: string): boolean => SIDECAR_METRIC.test(selector);

/** A counter of errors may have no series yet, and then only the label's name shows that it holds pod names. */
const matchesPodName = (matcher: LabelMatcher, { pods }: StableIdentity, series: readonly SeriesLabels[]): boolean =>
  series.length === 0
    ? /(?:^|_)pod(?:_name)?$/.test(matcher.label) && pods.some(({ metadata }) => matcher.matches(metadata.name))
    : series.some((labels) => pods.some(({ metadata }) => metadata.name === labels.get(matcher.label)));

/** The API server cuts a generated name to 58 characters, before it appends five more. */
const predictCanaryPodName = (stablePod: string, { deployment, canaryDeployment, revisions }: Target): string => {
  const name = stablePod.replace(revisions?.stable ?? deployment, canaryDeployment);
  return name.slice(0, -5).slice(0, 58) + name.slice(-5);
};

/**
 * Says how many of a query's selectors name stable's pods in a way that leaves out the canary's, as Flagger's usual
 * pattern does. A query that also names the canary's pods compares the versions itself, and has `none`.
 */
export const classifyStableOnlySelectors = (
  query: string,
  series: readonly SeriesLabels[],
  stable: StableIdentity,
): 'all' | 'some' | 'none' => {
  const stablePods = stable.pods.map(({ metadata }) => metadata.name);
  const canaryPods = stablePods.map((name) => predictCanaryPodName(name, stable.target));
  const selectors = listExpressionSelectors(parsePromql(query));
  const countSelectors = (
    included: readonly string[],
    excluded: readonly string[],
    isPodLabel = (_: LabelMatcher) => true,
  ) =>
    selectors.filter(({ matchers }) =>
      matchers
        .filter((matcher) => isPodLabel(matcher) && findPlaceholders(matcher.value).length === 0)
        .some(({ matches }) => included.some(matches) && !excluded.some(matches)),
    ).length;
  const count = countSelectors(stablePods, canaryPods, (matcher) => matchesPodName(matcher, stable, series));
  if (count === 0 || countSelectors(canaryPods, stablePods) > 0) return 'none';
  return count === selectors.length ? 'all' : 'some';
};

/** True if a series has the name or the address of one of stable's pods. An alert only mentions the pod. */
export const hasStablePodSeries = (series: readonly SeriesLabels[], { pods }: StableIdentity): boolean => {
  const names = new Set(pods.flatMap((pod) => [pod.metadata.name, asBuiltInKind('Pod', pod).status?.podIP]));
  return series
    .filter((labels) => !labels.get('__name__')?.startsWith('ALERTS'))
    .some((labels) => labels.values().some((value) => names.has(value.replace(/:\d+$/, ''))));
};

/**
 * Lets a query that selects each version's pods find the canary's. A matcher on a pod label is redundant then. One on
 * stable's name must stay, because it may choose between two scrape jobs, so it accepts the canary's name too.
 */
export const allowCanaryLabels = (query: string, { target, pods }: StableIdentity): string => {
  const podLabels = pods.flatMap(({ metadata }) => Object.entries(metadata.labels ?? {}));
  const widen = (matcher: LabelMatcher): readonly LabelMatcher[] => {
    if (!mayNameVersion(matcher) || hasVersionPlaceholder(matcher)) return [matcher];
    if (podLabels.some(([key, value]) => key.replace(/\W/g, '_') === matcher.label && matcher.matches(value)))
      return [];
    const pattern = toMatcherPattern(matcher);
    const patterns = new Set([
      pattern,
      replaceName(pattern, target.deployment, target.canaryDeployment),
      replaceName(pattern, target.canaryService === null ? null : target.service, target.canaryService ?? ''),
    ]);
    return [patterns.size === 1 ? matcher : createLabelMatcher(matcher.label, '=~', [...patterns].join('|'))];
  };
  return mapQueryMatchers(query, (matchers) => matchers.flatMap(widen));
};

/** Rewrites a query that is the same for both versions to read one at a time. Returns null if that is not possible. */
export const selectByVersion = (
  query: string,
  series: readonly SeriesLabels[],
  stable: StableIdentity,
): string | null => {
  const { deployment, service, canaryService } = stable.target;
  const podMatcher = listExpressionSelectors(parsePromql(query))
    .flatMap(({ matchers }) => matchers)
    .find((matcher) => matchesPodName(matcher, stable, series));
  const podLabel = findStablePodLabel(series, stable) ?? podMatcher?.label ?? null;
  const byName = replaceNamesWithPlaceholders(query, deployment, canaryService === null ? null : service);
  const isSidecar = series.some((labels) => isSidecarMetric(labels.get('__name__') ?? ''));
  if (podLabel === null || isSidecar) return byName === query ? null : byName;
  const byPods = mapQueryMatchers(query, (matchers) => [
    ...matchers.filter((matcher) => !matchesPodName(matcher, stable, series)),
    createLabelMatcher(podLabel, '=~', '{{pods}}'),
  ]);
  return allowCanaryLabels(byPods, stable);
};

/** Lists a query's selectors without their filters for errors, which have no series before the first error. */
export const listSelectorsWithoutErrorFilters = (query: string): readonly string[] => {
  const unfiltered = mapQueryMatchers(query, (matchers) => matchers.filter((matcher) => !selectsOnlyErrors(matcher)));
  return [...new Set(listQuerySelectors(unfiltered).map(({ text }) => text))];
};

/** Builds a metric's `scopeQuery`. It looks for the canary's names in the labels in which the series have stable's. */
export const buildScopeQuery = (
  query: string,
  series: readonly SeriesLabels[],
  stable: StableIdentity,
  correctedQuery: string | null,
): string => {
  const { deployment, service, canaryService } = stable.target;
  const podLabel = findStablePodLabel(series, stable) ?? 'pod';
  const namePattern = canaryService === null ? '.*{{deployment}}.*' : '.*({{deployment}}|{{service}}).*';
  const patternsByLabel = new Map<string, string>();
  for (const [label, value] of series.flatMap((labels) => [...labels]))
    if (label !== '__name__' && (value.includes(deployment) || value.includes(service ?? deployment)))
      patternsByLabel.set(label, namePattern);
  patternsByLabel.set(podLabel, '{{pods}}');
  const parts: string[] = [];
  for (const selector of listSelectorsWithoutErrorFilters(query))
    for (const [label, pattern] of patternsByLabel)
      parts.push(`count(${addSelectorMatchers(selector, [createLabelMatcher(label, '=~', pattern).text])}) > bool 0`);
  for (const selector of listSelectorsWithoutErrorFilters(correctedQuery ?? '')) parts.push(`0 * count(${selector})`);
  return parts.join(' or ');
};

/** True if the series are those of stable's pods, and at most of the pods of earlier releases besides. */
export const areAllFromOwnPods = (
  series: readonly SeriesLabels[],
  podLabel: string,
  { target, pods }: StableIdentity,
): boolean => {
  const names = new Set(series.map((labels) => labels.get(podLabel) ?? ''));
  // For a very large selection, only one pod's series are known.
  if (names.size < Math.min(2, pods.length)) return false;
  return [...names].every((name) =>
    [target.deployment, target.canaryDeployment].includes(name.replace(/-\w+-\w{5}$/, '')),
  );
};
