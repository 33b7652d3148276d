// Connects a release of several objects, such as a Helm chart, to the regular pre-flight checks. Passes them the
// release's Deployment, and adds the other objects to the resulting rollout plan.
import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { getImageRepository } from '../../kube/objects/image-name.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  toCacheKey,
  type WriteRequest,
} from '../../kube/objects/objects.ts';
import type { ImageChange, Manifest, PlannedChart, Spec } from '../../model/spec.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { PreflightResult } from '../../preflight/preflight.ts';
import { asRecord } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import { CONFIG_VERSION_ANNOTATION } from '../objects/record.ts';
import { listWorkloadImages, matchImagesByRepository, withPodTemplateAnnotation } from '../objects/workloads.ts';
import type { ApplicationPlan } from './plan.ts';
import type { PlanningContext } from './planning.ts';

/**
 * Selects the entries of the `image` input that apply to stable. A container of stable gets a new image if it already
 * runs an image from the same repository. An image is left out if only the other workloads, from the `followers` input,
 * use its repository.
 */
const selectImagesForStable = (
  { spec, stable }: PlanningContext,
  { items }: ApplicationPlan,
): readonly ImageChange[] => {
  if (stable === null) return spec.images;
  const runningRepositories = [stable, ...items.map(({ next }) => next)]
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
  { application, namespace, spec }: PlanningContext,
  { plan, items }: ApplicationPlan,
): Spec => {
  if (plan.helm === undefined) return spec;
  const helm = application.getHelmClient(namespace);
  const stableKey = toCacheKey(createObjectRef(DEPLOYMENT, namespace, spec.deployment));
  const deployment = items.find(({ ref }) => toCacheKey(ref) === stableKey)?.next;
  const chart: PlannedChart = {
    objects: items.map(({ ref }) => ref),
    ...(deployment !== undefined && { deployment }),
    replacesObjects: helm?.ok === true && helm.value.command.has('--force', '--force-replace'),
  };
  return { ...spec, chart };
};

/**
 * Builds the configuration with which pre-flight plans the canary. Returns null for a first release or if stable's pods
 * do not change, because there is then nothing for a canary to test.
 */
export const buildRolloutSpecFromReleasePlan = (
  planning: PlanningContext,
  applicationPlan: ApplicationPlan,
): Spec | null => {
  const { rolloutId, namespace } = planning;
  const spec = addHelmChartToRolloutSpec(planning, applicationPlan);
  const { plan, main } = applicationPlan;
  if (plan.isFirst === true || !plan.changes.some(({ when }) => when === 'canary')) return null;
  if (plan.undoes !== undefined) return spec;
  if (main === null) {
    const images = selectImagesForStable(planning, applicationPlan);
    return images.length === 0 ? null : { ...spec, images };
  }
  const deployment = withoutServerSetFields(
    plan.restartsStable ? withPodTemplateAnnotation(main, CONFIG_VERSION_ANNOTATION, rolloutId) : main,
  );
  const start = { line: 1, column: 1 };
  const places = { deployment: start, namespace: start, selector: start, template: start };
  return {
    ...spec,
    manifest: { file: plan.via, deployment: deployment as Manifest['deployment'], namespace, places, others: [] },
  };
};

/** Returns the name of the Secret that a controller creates from a Certificate, ExternalSecret or SealedSecret. */
const findGeneratedSecretName = ({ kind, metadata, spec }: KubeObject): unknown => {
  if (kind === 'Certificate') return asRecord(spec)['secretName'];
  if (kind !== 'ExternalSecret' && kind !== 'SealedSecret') return null;
  return asRecord(asRecord(spec)['target'])['name'] ?? metadata.name;
};

/**
 * Wraps the cluster client so that the pre-flight checks see the cluster as the canary will, with the new config,
 * hooks, ServiceAccounts and PriorityClasses.
 */
export const wrapClusterClientWithPlannedObjects = (cluster: Cluster, { items, plan }: ApplicationPlan): Cluster => {
  const findPlannedObject = (ref: ObjectRef): KubeObject | undefined =>
    items.find(
      (item) =>
        toCacheKey(item.ref) === toCacheKey(ref) ||
        (ref.kind === 'Secret' && findGeneratedSecretName(item.next) === ref.name),
    )?.next;
  const hooks = plan.migrations.filter(({ when }) => when === 'before').map(({ ref }) => ref);
  const createdRefs = [...items.filter(({ live }) => live === null).map(({ ref }) => ref), ...hooks];
  const isCreatedByRelease = (kind: string, name: unknown): boolean =>
    createdRefs.some((ref) => ref.kind === kind && ref.name === name);
  const withoutPendingPodReferences = (request: WriteRequest): WriteRequest => {
    const { spec, ...pod } = asRecord(request.body);
    const kinds: Readonly<Record<string, string>> = {
      serviceAccountName: 'ServiceAccount',
      serviceAccount: 'ServiceAccount',
      priorityClassName: 'PriorityClass',
    };
    const keptEntries = Object.entries(asRecord(spec)).filter(
      ([key, name]) => !isCreatedByRelease(kinds[key] ?? '', name),
    );
    return { ...request, body: { ...pod, spec: Object.fromEntries(keptEntries) } as Json };
  };
  return {
    ...cluster,
    read: async (ref, signal) => {
      if (ref.kind !== 'ConfigMap' && ref.kind !== 'Secret') return cluster.read(ref, signal);
      // The content of a ConfigMap or Secret that a Helm hook will create is unknown here. It is reported as
      // unreadable, so that pre-flight does not check whether it has the keys that the pods reference.
      if (hooks.some((hook) => toCacheKey(hook) === toCacheKey(ref)))
        return { kind: 'forbidden', message: 'it is a Helm hook' };
      const value = findPlannedObject(ref);
      return value === undefined ? cluster.read(ref, signal) : { kind: 'ok', value };
    },
    // The other workloads that get the image (the `followers` input) are listed with their new images. Otherwise
    // pre-flight would report that they stay on the old image.
    list: async (ref, signal) => {
      const listResult = await cluster.list(ref, signal);
      if (listResult.kind !== 'ok' || plan.via !== 'followers') return listResult;
      const toPlannedObject = (object: KubeObject): KubeObject =>
        items.find(({ live }) => live?.metadata.uid === object.metadata.uid)?.next ?? object;
      return { ...listResult, value: listResult.value.map(toPlannedObject) };
    },
    send: (request, options) =>
      cluster.send(
        options.dryRun && request.ref.kind === 'Pod' ? withoutPendingPodReferences(request) : request,
        options,
      ),
  };
};

/**
 * These pre-flight rules warn about changes that are missed if only the pod template is released. They do not apply
 * when a whole application is released from its manifests or Helm chart.
 */
const TEMPLATE_ONLY_RULES: readonly RuleId[] = ['manifest-unreleased-fields', 'manifest-drops-fields', 'helm-managed'];

export const addReleasePlanToPreflightResult = (
  preflightResult: PreflightResult,
  { spec }: PlanningContext,
  applicationPlan: ApplicationPlan,
): PreflightResult => {
  if (preflightResult.kind === 'unchanged') return preflightResult;
  const { plan, warnings, permissions } = applicationPlan;
  const isTemplateOnlyFinding = ({ rule }: Finding): boolean =>
    TEMPLATE_ONLY_RULES.includes(rule) && (plan.via === 'helm' || rule !== 'helm-managed');
  const findings = [...warnings, ...preflightResult.findings.filter((finding) => !isTemplateOnlyFinding(finding))];
  if (preflightResult.kind !== 'ready') return { ...preflightResult, findings };
  const { yieldsToHelm: ownsRoute, ...rolloutPlan } = preflightResult.plan;
  const { manifest, ...target } = rolloutPlan.target;
  const plannedApplication =
    plan.helm !== undefined && ownsRoute ? { ...plan, helm: { ...plan.helm, ownsRoute } } : plan;
  // For `command: rollback`, the manifest hash is not saved with the rollout, because `isRollbackRelease` recognises a
  // rollback by a pod template that has no manifest hash.
  const version = manifest === undefined || spec.command === 'rollback' ? {} : { manifest };
  return {
    ...preflightResult,
    findings,
    permissions: [...preflightResult.permissions, ...permissions],
    plan: { ...rolloutPlan, target: { ...target, ...version, application: plannedApplication } },
  };
};
