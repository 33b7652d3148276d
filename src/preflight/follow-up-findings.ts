// Adds to a rejection the errors that the next run would hit, so that all are fixed at once.

import { allowing } from '../findings/allow.ts';
import type { RuleId } from '../findings/catalog/index.ts';
import type { Finding } from '../findings/finding.ts';
import { sentence } from '../findings/sentence.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { MANAGED_BY, MANAGER } from '../kube/objects/managed.ts';
import { DEPLOYMENT, type KubeObject, listIn, listRef, type ObjectCache, SERVICE } from '../kube/objects/objects.ts';
import { type ServiceHost, serviceOfHost } from '../kube/objects/service-host.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { ClusterRule, Situation } from '../ports/rule.ts';
import type { Workload } from '../ports/workload.ts';
import type { Target, UnroutedTarget } from '../rollout/model/plan.ts';
import { fittingWeights, tooCoarse } from '../rollout/model/pod-share.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { mergeCaches, readAll } from '../rollout/reconciler/observe.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { withRoutes } from './choose-route.ts';
import type { Chosen } from './find-route.ts';
import { runRules } from './run-rules.ts';

const servicesIn = (discovered: ObjectCache, namespace: string): readonly KubeObject[] =>
  listIn(discovered, listRef(SERVICE, namespace));

/**
 * If a foreign Service has the canary's name, the route may still point to it. That is reported first, so that the user
 * does not delete a Service with traffic. The reason code stays that of the name conflict, which workflows rely on.
 */
export const routeToTakenName = async (
  { cluster, signal }: { readonly cluster: Cluster; readonly signal: AbortSignal },
  resolved: UnroutedTarget,
  chosen: Chosen,
  discovered: ObjectCache,
): Promise<readonly Finding[]> => {
  const taken = servicesIn(discovered, resolved.namespace).find(
    ({ metadata }) => metadata.name === resolved.canaryService,
  );
  if (taken === undefined || taken.metadata.labels?.[MANAGED_BY] === MANAGER || kindOf(resolved).canary === 'borrowed')
    return [];
  const target = withRoutes(resolved, chosen);
  const read = await readAll(cluster, chosen.router.reads(target), signal);
  if (read.kind === 'failed') return [];
  return chosen.router
    .check(mergeCaches(discovered, read.seen), target)
    .filter(({ severity, code, allow }) => severity === 'error' && code === 'route-unsupported' && allow === undefined)
    .map((finding) => ({ ...finding, code: 'object-exists' }));
};

/** A route may seem to lead to the Service and name an ExternalName of it, which has no pods to tell apart. */
const withAliases = (finding: Finding, discovered: ObjectCache, namespace: string, name: string | null): Finding => {
  const isTarget = (host: ServiceHost | null): boolean => host?.name === name && host.namespace === namespace;
  const alias = servicesIn(discovered, namespace).find((service) =>
    isTarget(serviceOfHost((asKind('Service', service).spec?.externalName ?? '').replace(/\.$/, ''), namespace)),
  );
  if (finding.code !== 'route-not-found' || finding.where !== 'route' || alias === undefined) return finding;
  return {
    ...finding,
    message: `${sentence(finding.message)} Service ${alias.metadata.name} is an ExternalName alias for it, and traffic to an alias is not split.`,
    advice: [`Point the route to Service ${name} instead of ${alias.metadata.name}.`, finding.advice ?? []]
      .flat()
      .join(' '),
  };
};

const SUGGEST_REPLICAS: readonly RuleId[] = [
  'route-none-found',
  'route-without-service',
  'route-kind-not-served',
  'route-mesh-unsupported',
];

/** Advice to use `route: replicas` names the weights that pods can give: others would be rejected there too. */
const withLimitOfReplicas = (finding: Finding, { steps }: Pick<Spec, 'steps'>, pods: number): Finding => {
  if (finding.advice === null || !SUGGEST_REPLICAS.some((rule) => rule === finding.rule)) return finding;
  const isTooFine = pods > 0 && tooCoarse(steps[0]?.weight || ALL_TRAFFIC, pods) !== null;
  const limits = [
    ...(steps.some(({ weight }) => weight >= ALL_TRAFFIC)
      ? [
          ...(finding.rule === 'route-without-service'
            ? []
            : ['For blue-green without a router, set `route: selector` and remove `weights`.']),
          'With `replicas`, no version gets all traffic, so remove `strategy: blue-green` and weight 100.',
        ]
      : []),
    ...(isTooFine
      ? [`With \`replicas\` and ${pods === 1 ? 'one pod' : `${pods} pods`}, also set ${fittingWeights(pods)}.`]
      : []),
  ];
  return limits.length === 0 ? finding : { ...finding, advice: [sentence(finding.advice), ...limits].join(' ') };
};

const stablePods = (discovered: ObjectCache, namespace: string, name: string): number => {
  const stable = listIn(discovered, listRef(DEPLOYMENT, namespace)).find(({ metadata }) => metadata.name === name);
  return (stable && asKind('Deployment', stable).spec?.replicas) ?? 0;
};

/** Why no route was chosen. An ambiguous Service is the cause if there is one, and is already reported. */
export const noRoute = (
  problem: Finding,
  { spec, namespace }: { readonly spec: Spec; readonly namespace: string },
  service: string | null,
  reported: readonly Finding[],
  discovered: ObjectCache,
): readonly Finding[] =>
  service === null && problem.where === 'route' && reported.some(({ code }) => code === 'ambiguous-service')
    ? []
    : [
        withLimitOfReplicas(
          withAliases(problem, discovered, namespace, service),
          spec,
          stablePods(discovered, namespace, spec.deployment),
        ),
      ];

/** Errors that apply whatever the route is. */
export const errorsWithoutRoute = async (
  input: Pick<Situation, 'spec' | 'paths'> & {
    readonly cluster: Cluster;
    readonly checks: readonly ClusterRule[];
    readonly workload: Workload;
    readonly signal: AbortSignal;
  },
  resolved: UnroutedTarget | null,
  discovered: ObjectCache,
): Promise<readonly Finding[]> => {
  const { cluster, spec, paths, signal } = input;
  if (resolved === null) return [];
  const target: Target = { ...resolved, router: '', routes: [] };
  const read = await readAll(cluster, input.workload.reads(target, true), signal);
  if (read.kind === 'failed') return [];
  const rules = input.checks.filter(({ withoutRoute }) => withoutRoute === true);
  const situation: Situation = { spec, target, plan: null, fields: {}, paths };
  const found = await runRules(cluster, rules, situation, mergeCaches(discovered, read.seen), signal);
  return allowing(found, spec.surroundings.allow).filter(({ severity }) => severity === 'error');
};
