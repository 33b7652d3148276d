// Pre-flight checks for `route: selector`: the fallback from route discovery, and the Service selector of each version.

import type { Finding, ReportFinding } from '../../base/findings/finding.ts';
import { parseDeployment } from '../../base/kube/deployment.ts';
import { DEPLOYMENT, type ObjectCache, POD } from '../../base/kube/objects.ts';
import { createListRef } from '../../base/kube/refs.ts';
import { getServiceSelector, type Labels, matchesLabelSelector } from '../../base/kube/selecting.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import { ALL_TRAFFIC } from '../../base/util/units.ts';
import { findVersionDeployment, getServiceRef } from '../../core/workloads/pods.ts';
import { getPodLabelsByVersion } from '../../core/workloads/policies.ts';

/**
 * Returns the spec with `route: selector`, and notes that choice, if discovery found no route and a blue-green release
 * can do without one. Otherwise returns null.
 */
export const fallBackToSelectorSwitch = (spec: Spec, routeFinding: Finding, report: ReportFinding): Spec | null => {
  // There is no fallback if RBAC prevented listing some route kinds, because a route may exist among them.
  if (
    spec.fallsBackToSelector !== true ||
    routeFinding.rule !== 'route-none-found' ||
    routeFinding.code === 'forbidden'
  )
    return null;
  const steps = spec.steps.map((step) => (step.weight < ALL_TRAFFIC ? { ...step, weight: 0 } : step));
  const { until } = spec.policy;
  if (until?.kind === 'weight' && !steps.some(({ weight }) => weight === until.weight)) return null;
  report('selector-chosen', {
    where: 'route',
    message: `${routeFinding.message} Blue-green switches the Service's selector instead, from 0% to 100% in one step.`,
    advice: 'Set `route: selector` to skip route discovery.',
  });
  return { ...spec, route: { kind: 'selector' }, steps };
};

/**
 * Builds the Service selector for the canary's pods, preferring label keys that the selector already has. Helm, kubectl
 * and GitOps tools reset existing keys to stable's values but keep added keys, and that mix could match no pod. Keys
 * are therefore added only if the canary cannot otherwise be distinguished from other pods.
 */
const buildCanaryServiceSelector = (cache: ObjectCache, target: Target, stable: Labels): Labels => {
  const labels = getPodLabelsByVersion(cache, target)?.canary ?? {};
  const narrowSelector = Object.fromEntries(Object.entries(labels).filter(([key]) => Object.hasOwn(stable, key)));
  const canaryDeploymentLabels =
    target.existingCanary === null ? {} : findVersionDeployment(cache, target, 'canary')?.selector.matchLabels;
  const fullSelector = { ...narrowSelector, ...canaryDeploymentLabels, ...target.labelOverrides };
  const existingLabelSets = [
    ...cache.list(createListRef(DEPLOYMENT, target.namespace)).map((deployment) => parseDeployment(deployment).labels),
    ...cache.list(createListRef(POD, target.namespace)).map(({ metadata }) => metadata.labels ?? {}),
  ];
  const countMatches = (matchLabels: Labels): number =>
    existingLabelSets.filter((podLabelSet) => matchesLabelSelector({ matchLabels, matchExpressions: [] }, podLabelSet))
      .length;
  return countMatches(narrowSelector) > countMatches(fullSelector) ? fullSelector : narrowSelector;
};

/** Adds the Service selectors for stable and for the canary, if the rollout uses `route: selector`. */
export const withServiceSelectors = (target: Target, cache: ObjectCache): Target => {
  if (target.router !== 'selector' || target.service === null) return target;
  const service = cache.get(getServiceRef(target, target.service));
  const stable = service === null ? undefined : getServiceSelector(service)?.matchLabels;
  if (stable === undefined) return target;
  return { ...target, selectors: { stable, canary: buildCanaryServiceSelector(cache, target, stable) } };
};

/** True if the metric's queries distinguish the versions only by the `{{service}}` placeholder. */
const isMetricSelectedByService = (metric: ConfiguredMetric): boolean => {
  const placeholders = findPlaceholders(JSON.stringify(metric)).map(({ name }) => name);
  return placeholders.includes('service') && !placeholders.includes('pods') && !placeholders.includes('deployment');
};

/** Warns about inputs that work differently with `route: selector`. */
export const checkSelectorSwitchInputs = (
  { metrics, policy }: Spec,
  { selectors, service, canaryService }: Target,
  report: ReportFinding,
): void => {
  if (selectors === undefined) return;
  // A metric that selects by `{{service}}` gets only a warning. It misses the canary in a proxy's metrics, but works if
  // Prometheus adds the Service label while scraping through the canary Service.
  for (const metric of metrics) {
    if (metric.metricEndpoint !== undefined || !isMetricSelectedByService(metric)) continue;
    const message = `For the canary, \`{{service}}\` is ${canaryService}, but users reach it through Service ${service}. A proxy's metrics would have no canary data.`;
    const advice = 'Select by `{{pods}}` or `{{deployment}}`.';
    report('selector-metric-by-service', { where: formatMetricLocation(metric.name), message, advice });
  }
  if (policy.onFailure === 'hold') {
    const message =
      'A selector switch closes no connections, so their clients stay on a failed canary for as long as its pods are held.';
    const advice = 'Remove `on-failure: hold` if clients keep their connections to the Service open.';
    report('selector-hold-keeps-connections', { where: 'on-failure', message, advice });
  }
};
