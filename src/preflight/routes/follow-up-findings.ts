// When pre-flight rejects a release, adds the errors that the next run would hit, so that the user can fix them all at
// once.

import { readObjects } from '../../base/calls/read-objects.ts';
import { downgradeAllowedErrors } from '../../base/findings/allow.ts';
import type { RuleId } from '../../base/findings/catalog/index.ts';
import { type Finding, withMoreAdvice } from '../../base/findings/finding.ts';
import { toSentence } from '../../base/findings/sentence.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../base/kube/managed.ts';
import { DEPLOYMENT, type KubeObject, type ObjectCache, SERVICE } from '../../base/kube/objects.ts';
import { createListRef } from '../../base/kube/refs.ts';
import { parseServiceHost, type ServiceHost } from '../../base/kube/service-host.ts';
import { explainTooFewPodsForFirstWeight, suggestReplicaWeights } from '../../base/model/pod-share.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target, UnroutedTarget } from '../../base/model/target.ts';
import { getWorkloadKind } from '../../base/model/workload-kind.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { ClusterCheck, RuleContext } from '../../base/ports/rule.ts';
import type { Workload } from '../../base/ports/workload.ts';
import { ALL_TRAFFIC } from '../../base/util/units.ts';
import { runClusterChecks } from '../run-rules.ts';
import { withChosenRoutes } from './choose-route.ts';
import type { RouteSelection } from './find-route.ts';

const listCachedServices = (discoveryCache: ObjectCache, namespace: string): readonly KubeObject[] =>
  discoveryCache.list(createListRef(SERVICE, namespace));

/**
 * Reports a route to an existing Service that has the name needed for the canary Service, and that this action did not
 * create. Otherwise the user might delete that Service to free the name while it still gets traffic. The reason code
 * stays `object-exists`, which workflows rely on.
 */
export const checkRouteToConflictingService = async (
  { cluster, signal }: { readonly cluster: Cluster; readonly signal: AbortSignal },
  unroutedTarget: UnroutedTarget,
  selection: RouteSelection,
  discoveryCache: ObjectCache,
): Promise<readonly Finding[]> => {
  const conflictingService = listCachedServices(discoveryCache, unroutedTarget.namespace).find(
    ({ metadata }) => metadata.name === unroutedTarget.canaryService,
  );
  if (
    conflictingService === undefined ||
    conflictingService.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE ||
    getWorkloadKind(unroutedTarget).canarySource === 'borrowed'
  )
    return [];
  const target = withChosenRoutes(unroutedTarget, selection);
  const readResult = await readObjects(cluster, selection.router.listReads(target), signal);
  if (readResult.kind === 'failed') return [];
  return selection.router
    .check(discoveryCache.merge(readResult.cache), target)
    .filter(({ severity, code, allow }) => severity === 'error' && code === 'route-unsupported' && allow === undefined)
    .map((finding) => ({ ...finding, code: 'object-exists' }));
};

/** Explains that a route to an ExternalName alias of the Service cannot be split, because the alias selects no pods. */
const withExternalNameAdvice = (
  finding: Finding,
  discoveryCache: ObjectCache,
  namespace: string,
  name: string | null,
): Finding => {
  const isStableService = (host: ServiceHost | null): boolean => host?.name === name && host.namespace === namespace;
  const alias = listCachedServices(discoveryCache, namespace).find((service) =>
    isStableService(
      parseServiceHost((asBuiltInKind('Service', service).spec?.externalName ?? '').replace(/\.$/, ''), namespace),
    ),
  );
  if (finding.code !== 'route-not-found' || finding.where !== 'route' || alias === undefined) return finding;
  const aliasAdvice = `Point the route to Service ${name} instead of ${alias.metadata.name}.`;
  return {
    ...finding,
    message: `${toSentence(finding.message)} Service ${alias.metadata.name} is an ExternalName alias for it, and traffic to an alias is not split.`,
    advice: finding.advice === null ? aliasAdvice : `${aliasAdvice} ${finding.advice}`,
  };
};

const RULES_THAT_SUGGEST_REPLICAS: readonly RuleId[] = [
  'route-none-found',
  'route-without-service',
  'route-kind-not-served',
  'route-mesh-unsupported',
];

/**
 * If a finding suggests `route: replicas`, adds advice on which weights stable's pod count allows. Otherwise the user
 * could follow the suggestion, only to have the next run rejected for its weights.
 */
const withReplicasWeightAdvice = (finding: Finding, { steps }: Pick<Spec, 'steps'>, podCount: number): Finding => {
  if (finding.advice === null || !RULES_THAT_SUGGEST_REPLICAS.some((rule) => rule === finding.rule)) return finding;
  const limits: string[] = [];
  if (steps.some(({ weight }) => weight >= ALL_TRAFFIC)) {
    if (finding.rule !== 'route-without-service')
      limits.push('For blue-green without a router, set `route: selector` and remove `weights`.');
    limits.push('With `replicas`, no version gets all traffic, so remove `strategy: blue-green` and weight 100.');
  }
  const isTooFine = podCount > 0 && explainTooFewPodsForFirstWeight(steps[0]?.weight || ALL_TRAFFIC, podCount) !== null;
  if (isTooFine)
    limits.push(
      `With \`replicas\` and ${podCount === 1 ? 'one pod' : `${podCount} pods`}, also set ${suggestReplicaWeights(podCount)}.`,
    );
  return limits.length === 0 ? finding : withMoreAdvice(finding, limits.join(' '));
};

const countStableReplicas = (discoveryCache: ObjectCache, namespace: string, name: string): number => {
  const stable = discoveryCache
    .list(createListRef(DEPLOYMENT, namespace))
    .find(({ metadata }) => metadata.name === name);
  return (stable && asBuiltInKind('Deployment', stable).spec?.replicas) ?? 0;
};

/** Explains why no route was chosen. Returns nothing if the cause is an ambiguous Service that was already reported. */
export const explainWhyNoRouteWasChosen = (
  routeFinding: Finding,
  { spec, namespace }: { readonly spec: Spec; readonly namespace: string },
  service: string | null,
  reportedFindings: readonly Finding[],
  discoveryCache: ObjectCache,
): readonly Finding[] => {
  const isServiceAmbiguous = service === null && reportedFindings.some(({ code }) => code === 'ambiguous-service');
  if (isServiceAmbiguous && routeFinding.where === 'route') return [];
  const finding = withExternalNameAdvice(routeFinding, discoveryCache, namespace, service);
  return [withReplicasWeightAdvice(finding, spec, countStableReplicas(discoveryCache, namespace, spec.deployment))];
};

/** Runs the cluster checks that do not depend on the route, and returns their errors. */
export const findRouteIndependentErrors = async (
  input: Pick<RuleContext, 'spec' | 'routeKinds'> & {
    readonly cluster: Cluster;
    readonly clusterChecks: readonly ClusterCheck[];
    readonly workload: Workload;
    readonly signal: AbortSignal;
  },
  unroutedTarget: UnroutedTarget | null,
  discoveryCache: ObjectCache,
): Promise<readonly Finding[]> => {
  const { cluster, spec, routeKinds, signal } = input;
  if (unroutedTarget === null) return [];
  const target: Target = { ...unroutedTarget, router: '', routes: [] };
  const readResult = await readObjects(cluster, input.workload.listReads(target, true), signal);
  if (readResult.kind === 'failed') return [];
  const checks = input.clusterChecks.filter(({ isRouteIndependent }) => isRouteIndependent === true);
  const context: RuleContext = { spec, target, plan: null, writtenFields: {}, routeKinds };
  const findings = await runClusterChecks(cluster, checks, context, discoveryCache.merge(readResult.cache), signal);
  return downgradeAllowedErrors(findings, spec.clusterOptions.allow).filter(({ severity }) => severity === 'error');
};
