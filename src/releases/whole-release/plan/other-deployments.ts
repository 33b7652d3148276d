// Tracks the Deployments that a release affects, but that `deployment` does not name. They are listed in the release
// record, where a later step for one of them looks them up.

import { isListedInAllowInput } from '../../../base/findings/allow.ts';
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { DEPLOYMENT, type KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../../base/kube/restarts.ts';
import { isMetricsOnlyService } from '../../../base/kube/service-ports.ts';
import {
  isRollingWorkloadKind,
  serviceSelectsWorkload,
  withPodTemplateAnnotation,
  workloadReadsConfig,
} from '../../../base/kube/workloads.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import type { DeploymentVersion, ObjectChange } from '../../../base/model/whole-release.ts';
import { computePodTemplateDigest, readReleaseRecord } from '../objects/record.ts';
import { formatObjectNames } from '../tasks/early-objects.ts';
import { isSameKubeObject, type PlannedObject } from './compare.ts';
import type { PlanningContext } from './planning.ts';
import type { NamedDeployment, WholeReleasePlan } from './release-plan.ts';

const toDeploymentVersion = (deployment: KubeObject): DeploymentVersion => ({
  name: deployment.metadata.name,
  template: computePodTemplateDigest(deployment),
});

const isListedVersion = (deployment: KubeObject, versions: readonly DeploymentVersion[] = []): boolean =>
  versions.some(
    ({ name, template }) => name === deployment.metadata.name && template === computePodTemplateDigest(deployment),
  );

const isServingTraffic = ({ services }: PlanningContext, deployment: KubeObject): boolean =>
  services.some((service) => !isMetricsOnlyService(service) && serviceSelectsWorkload(service, deployment));

/** True if another Deployment's release changed config that these pods read, and they have not been replaced since. */
export const hasStaleConfig = ({ deployments }: PlanningContext, deployment: KubeObject): boolean =>
  deployments.some((other) => isListedVersion(deployment, readReleaseRecord(other)?.staleReaders));

export interface OtherDeployments {
  readonly untested: readonly DeploymentVersion[];
  readonly untestedServices: readonly string[];
  readonly staleReaders: readonly DeploymentVersion[];
}

export interface ReleaseEffects {
  readonly items: readonly PlannedObject[];
  readonly changes: readonly ObjectChange[];
  readonly changedConfig: readonly ObjectRef[];
}

/** Lists the workloads whose pods the release replaces, as they will be afterwards. */
const listReplacedWorkloads = (
  { namespace, rolloutId }: PlanningContext,
  { items, changes }: ReleaseEffects,
): readonly KubeObject[] =>
  items.flatMap(({ ref, live, afterRelease }) => {
    if (!isRollingWorkloadKind(ref) || ref.namespace !== namespace || live === null) return [];
    if (changes.some((change) => change.ref === ref && change.action === 'restart'))
      return [withPodTemplateAnnotation(afterRelease, CONFIG_VERSION_ANNOTATION, rolloutId)];
    return computePodTemplateDigest(live) === computePodTemplateDigest(afterRelease) ? [] : [afterRelease];
  });

const checkServicesWithoutCanary = (
  { spec }: PlanningContext,
  deployments: readonly KubeObject[],
  report: ReportFinding,
): void => {
  const names = deployments.map(({ metadata }) => metadata.name);
  if (names.length === 0) return;
  const message = `These Deployments serve traffic, and get their new version without a canary: ${names.join(', ')}`;
  const advice = `To test them too, write \`deployment: ${[...listNamedDeployments(spec), ...names].join(', ')}\``;
  report('service-without-canary', { where: 'deployment', message, advice });
};

const reportStaleReader = (workload: KubeObject, changedConfig: readonly ObjectRef[], report: ReportFinding): void => {
  const { name, namespace } = workload.metadata;
  const config = changedConfig.filter((ref) => workloadReadsConfig(workload, ref));
  const message = `${workload.kind} ${name} also reads ${formatObjectNames(config)}, and is not restarted. It gets the new content untested, at the latest when a pod starts`;
  const advice = `Release it too, or run \`kubectl rollout restart --namespace ${namespace} ${workload.kind.toLowerCase()}/${name}\``;
  report('config-reader-not-restarted', { where: `${workload.kind} ${name}`, message, advice });
};

export const findAffectedOtherDeployments = (
  planning: PlanningContext,
  effects: ReleaseEffects,
  report: ReportFinding,
): OtherDeployments => {
  const { spec, namespace, stable, deployments } = planning;
  const { items, changedConfig } = effects;
  const isDeployment = ({ kind }: KubeObject): boolean => kind === DEPLOYMENT.kind;
  const isOther = (workload: KubeObject): boolean =>
    !isDeployment(workload) || !listNamedDeployments(spec).includes(workload.metadata.name);
  const replaced = listReplacedWorkloads(planning, effects);
  const untested = replaced.filter(isDeployment).filter(isOther);
  const serving = untested.filter((deployment) => isServingTraffic(planning, deployment));
  checkServicesWithoutCanary(planning, serving, report);

  const statefulAndDaemonSets = items
    .filter(({ ref }) => isRollingWorkloadKind(ref) && ref.kind !== DEPLOYMENT.kind && ref.namespace === namespace)
    .flatMap(({ live }) => live ?? []);
  const untouched = [...deployments, ...statefulAndDaemonSets]
    .filter(isOther)
    .filter((workload) => !replaced.some((other) => isSameKubeObject(namespace, workload, other)));
  const readers = untouched.filter((workload) => changedConfig.some((ref) => workloadReadsConfig(workload, ref)));
  for (const workload of readers) reportStaleReader(workload, changedConfig, report);
  const record = readReleaseRecord(stable);
  const untouchedDeployments = untouched.filter(isDeployment);
  return {
    untested: untested.map(toDeploymentVersion),
    untestedServices: isListedInAllowInput('service-without-canary', spec.clusterOptions.allow)
      ? []
      : serving.map(({ metadata }) => metadata.name),
    staleReaders: untouchedDeployments
      .filter((deployment) => readers.includes(deployment) || isListedVersion(deployment, record?.staleReaders))
      .map(toDeploymentVersion),
  };
};

/** Reports a Deployment that has nothing left to test, because another step has released its version without a canary. */
export const checkReleasedByOtherStep = (
  planning: PlanningContext,
  { ref, live }: NamedDeployment,
  { plan, hasChanges }: WholeReleasePlan,
  report: ReportFinding,
): void => {
  const { spec, deployments } = planning;
  if (live === null || spec.command === 'rollback') return;
  const named = listNamedDeployments(spec);
  const releasedWith = deployments
    .filter((other) => isListedVersion(live, readReleaseRecord(other)?.untested))
    .map(({ metadata }) => metadata.name);
  if (releasedWith.length === 0) return;
  const message = `Deployment ${ref.name} already runs this version, but it never had a canary. The step for ${releasedWith.join(', ')} released it to all users`;
  const unnamed = releasedWith.filter((name) => !named.includes(name));
  let advice = `Check ${ref.name} now`;
  if (unnamed.length > 0)
    advice += `. Then replace both steps with one that has \`deployment: ${[...unnamed, ...named].join(', ')}\``;
  // A step that names both is already corrected, and one with changes of its own must still be able to release them.
  const isRepeat = !hasChanges || deployments.some((other) => readReleaseRecord(other)?.digest === plan.digest);
  // A worker is meant to follow the first step, which therefore gave no warning about it.
  const isError = isRepeat && unnamed.length > 0 && isServingTraffic(planning, live);
  const severity = isError ? 'error' : 'warning';
  report('released-without-canary', {
    where: 'deployment',
    message,
    advice,
    severity,
    allow: `Deployment/${ref.name}`,
  });
};
