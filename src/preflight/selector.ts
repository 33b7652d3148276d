// Pre-flight of `route: selector`: the fallback from route discovery, and the selector of each version.
import { type Finding, finding } from '../findings/finding.ts';
import { DEPLOYMENT, listIn, listRef, type ObjectCache, objectIn, POD } from '../kube/objects/objects.ts';
import { type Labels, matches, serviceSelector } from '../kube/objects/selecting.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { deploymentIn, serviceRef } from '../workloads/deployment/canary/arms.ts';
import { podLabels } from '../workloads/deployment/canary/coverage.ts';
import { deploymentOf } from '../workloads/deployment/read/shape.ts';
import { whereOf } from './preset-findings.ts';

/** The spec with `route: selector`, if discovery found no route and blue-green may do without one. Otherwise null. */
export const selectorFallback = (
  spec: Spec,
  noRoute: Finding,
): { readonly spec: Spec; readonly note: Finding } | null => {
  // A route may exist among the kinds that RBAC hides.
  if (spec.fallsBackToSelector !== true || noRoute.rule !== 'route-none-found' || noRoute.code === 'forbidden')
    return null;
  const steps = spec.steps.map((step) => (step.weight < ALL_TRAFFIC ? { ...step, weight: 0 } : step));
  const { until } = spec.conduct;
  if (until?.kind === 'weight' && !steps.some(({ weight }) => weight === until.weight)) return null;
  const note = finding(
    'selector-chosen',
    'route',
    `${noRoute.message} Blue-green switches the Service's selector instead, from 0% to 100% in one step.`,
    'Set `route: selector` to skip route discovery.',
  );
  return { spec: { ...spec, route: { kind: 'selector' }, steps }, note };
};

/**
 * Keeps to the keys that the Service has. Helm, kubectl and GitOps tools reset those and keep any others, which could leave a
 * selector that matches no pod. Keys are added only where the canary cannot be told from other pods without them.
 */
const canarySelector = (cache: ObjectCache, target: Target, stable: Labels): Labels => {
  const labels = podLabels(cache, target)?.canary ?? {};
  const narrow = Object.fromEntries(Object.entries(labels).filter(([key]) => Object.hasOwn(stable, key)));
  const ofPair = target.pair === null ? {} : deploymentIn(cache, target, 'canary')?.selector.matchLabels;
  const full = { ...narrow, ...ofPair, ...target.relabel };
  const existing = [
    ...listIn(cache, listRef(DEPLOYMENT, target.namespace)).map((one) => deploymentOf(one).labels),
    ...listIn(cache, listRef(POD, target.namespace)).map(({ metadata }) => metadata.labels ?? {}),
  ];
  const selected = (matchLabels: Labels): number =>
    existing.filter((one) => matches({ matchLabels, matchExpressions: [] }, one)).length;
  return selected(narrow) > selected(full) ? full : narrow;
};

/** With both selectors of the Service, for `route: selector`. */
export const withSelectors = (target: Target, cache: ObjectCache): Target => {
  const service =
    target.router === 'selector' && target.service !== null
      ? objectIn(cache, serviceRef(target, target.service))
      : null;
  const stable = service === null ? undefined : serviceSelector(service)?.matchLabels;
  return stable === undefined
    ? target
    : { ...target, selectors: { stable, canary: canarySelector(cache, target, stable) } };
};

/** Only a warning: `{{service}}` is right for a label that Prometheus adds when it scrapes through the canary Service. */
const metricsByService = ({ metrics }: Spec, { selectors, service, canaryService }: Target): readonly Finding[] =>
  metrics.flatMap((metric) => {
    const used = placeholdersIn(JSON.stringify(metric)).map(({ name }) => name);
    const isByService = used.includes('service') && !used.includes('pods') && !used.includes('deployment');
    if (selectors === undefined || !isByService || metric.endpoint !== undefined) return [];
    return finding(
      'selector-metric-by-service',
      whereOf(metric),
      `For the canary, \`{{service}}\` is ${canaryService}, but users reach it through Service ${service}. A proxy's metrics would have no canary data.`,
      'Select by `{{pods}}` or `{{deployment}}`.',
    );
  });

const heldConnections = ({ conduct }: Spec, { selectors }: Target): readonly Finding[] =>
  selectors === undefined || conduct.onFailure !== 'hold'
    ? []
    : [
        finding(
          'selector-hold-keeps-connections',
          'on-failure',
          'A selector switch closes no connections, so their clients stay on a failed canary for as long as its pods are held.',
          'Remove `on-failure: hold` if clients keep their connections to the Service open.',
        ),
      ];

/** Warnings about inputs that work differently with `route: selector`. */
export const selectorWarnings = (spec: Spec, target: Target): readonly Finding[] => [
  ...metricsByService(spec, target),
  ...heldConnections(spec, target),
];
