// Connects a release of several objects, such as a Helm chart, to the regular pre-flight checks. Passes them the
// release's Deployment, and adds the other objects to the resulting rollout plan.
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { Finding } from '../../../base/findings/finding.ts';
import { isSameConfig, listConfigNames } from '../../../base/kube/config-names.ts';
import { getImageRepository } from '../../../base/kube/image-name.ts';
import { DEPLOYMENT } from '../../../base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../../base/kube/restarts.ts';
import {
  getWorkloadPodTemplate,
  listWorkloadImages,
  matchImagesByRepository,
  toPinnedImage,
  withPinnedImages,
  withPodTemplateAnnotation,
} from '../../../base/kube/workloads.ts';
import { collectConfigChanges } from '../../../base/model/config-changes.ts';
import type { Plan } from '../../../base/model/plan.ts';
import { listTargetPortMoves } from '../../../base/model/service-ports.ts';
import type { ImageChange, Manifest, PlannedChart, Spec } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { asRecord, toJson } from '../../../base/util/shape.ts';
import { adaptCopiesToOtherCanaries } from '../../../core/workloads/policies.ts';
import type { ReadyPreflight } from '../../../preflight/preflight.ts';
import { listChangedConfigKeys } from '../../../preflight/target/config-changes.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import type { PlanningContext } from './planning.ts';
import type { PlannedCanary, WholeReleasePlan } from './release-plan.ts';
import { findReleasedReplicas, listScaleUps } from './scale-ups.ts';
import { listPortChanges, removesRouteBackend } from './service-ports.ts';

/**
 * Selects the entries of the `image` input that apply to stable. A container of stable gets a new image if it already
 * runs an image from the same repository. An image is left out if only the other workloads, from the `followers` input,
 * use its repository.
 */
const selectImagesForStable = (
  { spec, stable }: PlanningContext,
  { items }: WholeReleasePlan,
): readonly ImageChange[] => {
  if (stable === null) return spec.images;
  const runningRepositories = [stable, ...items.map(({ afterRelease }) => afterRelease)]
    .flatMap(listWorkloadImages)
    .map(({ image }) => getImageRepository(image));
  const keptImages = spec.images.filter(
    ({ container, image }) => container !== null || !runningRepositories.includes(getImageRepository(image)),
  );
  const matchedImages = matchImagesByRepository(
    stable,
    spec.images.map(({ image }) => image),
  );
  return [
    ...keptImages,
    ...matchedImages.filter((match) => !keptImages.some(({ container }) => container === match.container)),
  ];
};

/**
 * Adds the Helm chart's objects and Deployment to the rollout's configuration. Pre-flight uses them to determine which
 * version serves users during the promotion, and which update strategy stable will use.
 */
const addHelmChartToRolloutSpec = (
  { wholeRelease, namespace, spec }: PlanningContext,
  { plan, items }: WholeReleasePlan,
): Spec => {
  if (plan.helm === undefined) return spec;
  const helm = wholeRelease.getHelmClient(namespace);
  const stableKey = toCacheKey(createObjectRef(DEPLOYMENT, namespace, spec.deployment));
  const deployment = items.find(({ ref }) => toCacheKey(ref) === stableKey)?.afterRelease;
  const chart: PlannedChart = {
    objects: items.map(({ ref }) => ref),
    ...(deployment !== undefined && { deployment }),
    replacesObjects: helm?.ok === true && helm.value.command.hasFlag('--force', '--force-replace'),
  };
  return { ...spec, chart };
};

/**
 * Builds the configuration with which pre-flight plans one canary. `planning.spec` must be that Deployment's own.
 * Returns null if no entry of `image` is for stable.
 */
export const toRolloutSpec = (
  planning: PlanningContext,
  releasePlan: WholeReleasePlan,
  canary: PlannedCanary,
): Spec | null => {
  const { stable, stableAfterRelease, restartsStable } = canary;
  const { rolloutId, namespace } = planning;
  const retargetedServices = listPortChanges(releasePlan.items, stable)
    .filter((change) => listTargetPortMoves(change).length > 0)
    .map(({ service }) => service);
  const releasedReplicas = findReleasedReplicas(releasePlan, canary);
  const spec = {
    ...addHelmChartToRolloutSpec(planning, releasePlan),
    retargetedServices,
    ...(releasedReplicas !== null && { releasedReplicas }),
  };
  const { plan } = releasePlan;
  if (stableAfterRelease === null) {
    const images = selectImagesForStable(planning, releasePlan);
    return images.length === 0 ? null : { ...spec, images };
  }
  const deployment = withoutServerSetFields(
    restartsStable
      ? withPodTemplateAnnotation(stableAfterRelease, CONFIG_VERSION_ANNOTATION, rolloutId)
      : stableAfterRelease,
  );
  const start = { line: 1, column: 1 };
  const positions = { deployment: start, namespace: start, selector: start, template: start };
  return {
    ...spec,
    manifest: {
      file: plan.via,
      deployment: deployment as Manifest['deployment'],
      namespace,
      positions,
      otherObjects: [],
    },
  };
};

/**
 * These pre-flight rules warn about changes that are missed if only the pod template is released. They do not apply
 * when a whole application is released from its manifests or Helm chart.
 */
const TEMPLATE_ONLY_RULES: readonly RuleId[] = ['manifest-unreleased-fields', 'manifest-drops-fields', 'helm-managed'];

export const withoutTemplateOnlyFindings = (
  findings: readonly Finding[],
  { plan, warnings }: WholeReleasePlan,
): readonly Finding[] =>
  findings.filter(({ rule, unusedAllowEntry }) => {
    // A canary's pre-flight does not see the findings about the release's other objects.
    if (unusedAllowEntry !== undefined) return !warnings.some(({ allowedBy }) => allowedBy === unusedAllowEntry);
    return !TEMPLATE_ONLY_RULES.includes(rule) || (rule === 'helm-managed' && plan.via !== 'helm');
  });

const buildMemberWholeReleasePlan = (
  releasePlan: WholeReleasePlan,
  member: ReadyPreflight,
  members: readonly ReadyPreflight[],
): PlannedWholeRelease => {
  const { plan, items, canaries } = releasePlan;
  const canary = canaries.find(({ ref }) => ref.name === member.plan.target.deployment);
  const portChanges = canary === undefined ? [] : listPortChanges(items, canary.stable);
  const scaleUps = canary === undefined ? [] : listScaleUps(releasePlan, canary, member.cache);
  // Traffic could not return to a stable that Helm has already scaled to 0, or left without its route or Service.
  const runsHelmLast =
    plan.outOfService !== undefined ||
    members.some(
      ({ plan: { helmOwnsRoute, target } }) =>
        helmOwnsRoute || canaries.some(({ stable }) => removesRouteBackend(releasePlan, target, stable)),
    );
  const movesPort = canaries.some(
    ({ stable }) => listPortChanges(items, stable).flatMap(listTargetPortMoves).length > 0,
  );
  const ownFields: Partial<PlannedWholeRelease> = {
    ...(canary?.restartsStable && { restartsStable: true }),
    ...(portChanges.length > 0 && { portChanges }),
    ...(scaleUps.length > 0 && { scaleUps }),
    ...(plan.helm && runsHelmLast && { helm: { ...plan.helm, runsLast: true, ...(movesPort && { movesPort }) } }),
  };
  if (member === members[0]) return { ...plan, ...ownFields };
  const { trafficCheck: _checkedByLead, ...shared } = plan;
  return { ...shared, ...ownFields, changes: [], migrations: [], fieldOwners: {}, leavesTasksToLead: true };
};

const pinTargetImages = (
  { images, template }: Pick<Target, 'images' | 'template'>,
  { imagePins }: PlannedWholeRelease,
): Pick<Target, 'images' | 'template'> => {
  if (imagePins === undefined || template === null) return { images, template };
  const deployment = withPinnedImages({ ...DEPLOYMENT, metadata: { name: '' }, spec: { template } }, imagePins);
  return {
    images: images.map((entry) => ({ ...entry, image: toPinnedImage(entry.image, imagePins) })),
    template: toJson(getWorkloadPodTemplate(deployment)),
  };
};

/** Adds the changed keys of the ConfigMaps and Secrets that this canary tests in a copy. */
const withChangedConfigKeys = (rolloutPlan: Plan, { plan, items, hooks }: WholeReleasePlan): Plan => {
  const { target, configChanges } = rolloutPlan;
  if (configChanges === undefined) return rolloutPlan;
  const references = listConfigNames(asRecord(asRecord(target.template)['spec']));
  const tested = plan.configCopies.filter((copy) => references.some((config) => isSameConfig(config, copy)));
  const keys = [...items, ...hooks]
    .filter(({ ref }) => ref.namespace === target.namespace && tested.some((copy) => isSameConfig(copy, ref)))
    .flatMap(({ live, afterRelease }) => listChangedConfigKeys(live, afterRelease));
  return { ...rolloutPlan, configChanges: collectConfigChanges(keys, configChanges) };
};

/** Adds the release's other objects, warnings and permissions to the plan of each canary. */
export const addPlanToMembers = (
  members: readonly ReadyPreflight[],
  { spec }: PlanningContext,
  releasePlan: WholeReleasePlan,
): readonly ReadyPreflight[] =>
  members.map((member) => {
    const { helmOwnsRoute: _yieldsToHelm, ...rolloutPlan } = withChangedConfigKeys(member.plan, releasePlan);
    const others = members.filter((other) => other !== member).map(({ plan, cache }) => ({ ...plan, cache: cache }));
    const { manifestHash, ...target } = adaptCopiesToOtherCanaries(rolloutPlan.target, others);
    // For `command: rollback`, the manifest hash is not saved with the rollout, because `isRollbackRelease` recognises
    // a rollback by a pod template that has no manifest hash.
    const version = manifestHash === undefined || spec.command === 'rollback' ? {} : { manifestHash };
    const wholeRelease = buildMemberWholeReleasePlan(releasePlan, member, members);
    return {
      ...member,
      findings: [...releasePlan.warnings, ...withoutTemplateOnlyFindings(member.findings, releasePlan)],
      permissions: [...members.flatMap(({ permissions }) => permissions), ...releasePlan.permissions],
      plan: {
        ...rolloutPlan,
        target: { ...target, ...version, ...pinTargetImages(target, wholeRelease), wholeRelease },
      },
    };
  });
