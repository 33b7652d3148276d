// Hands the application's Deployment to the ordinary pre-flight, and adds the application to its plan.
import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  objectRef,
  type Request,
  refKey,
} from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Preflight } from '../../preflight/preflight.ts';
import type { ImageChange, Manifest, PlannedChart, Spec } from '../../rollout/model/spec.ts';
import { fieldsOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { writable } from '../objects/merge.ts';
import { CONFIG_VERSION } from '../objects/record.ts';
import { imagesOf, matchingImages, withPodAnnotation } from '../objects/workloads.ts';
import type { ApplicationPlan } from './plan.ts';
import type { Planning } from './planning.ts';

/** Every container of stable that runs a released repository gets its image. An image for followers only is left out. */
const stableImages = ({ spec, stable }: Planning, { items }: ApplicationPlan): readonly ImageChange[] => {
  if (stable === null) return spec.images;
  const running = [stable, ...items.map(({ next }) => next)].flatMap(imagesOf).map(({ image }) => repositoryOf(image));
  const kept = spec.images.filter(
    ({ container, image }) => container !== null || !running.includes(repositoryOf(image)),
  );
  const matched = matchingImages(
    stable,
    spec.images.map(({ image }) => image),
  );
  return [...kept, ...matched.filter((one) => !kept.some(({ container }) => container === one.container))];
};

/** Pre-flight needs the chart to know who serves users during promotion, and under which strategy. */
const withChart = ({ application, namespace, spec }: Planning, { plan, items }: ApplicationPlan): Spec => {
  if (plan.helm === undefined) return spec;
  const helm = application.helm(namespace);
  const stableKey = refKey(objectRef(DEPLOYMENT, namespace, spec.deployment));
  const deployment = items.find(({ ref }) => refKey(ref) === stableKey)?.next;
  const chart: PlannedChart = {
    objects: items.map(({ ref }) => ref),
    ...(deployment !== undefined && { deployment }),
    replacesObjects: helm?.ok === true && helm.value.command.has('--force', '--force-replace'),
  };
  return { ...spec, chart };
};

/** null: stable does not change, so there is nothing for a canary to test. */
export const canarySpec = (planning: Planning, planned: ApplicationPlan): Spec | null => {
  const { rolloutId, namespace } = planning;
  const spec = withChart(planning, planned);
  const { plan, main } = planned;
  if (plan.isFirst === true || !plan.changes.some(({ when }) => when === 'canary')) return null;
  if (plan.undoes !== undefined) return spec;
  if (main === null) {
    const images = stableImages(planning, planned);
    return images.length === 0 ? null : { ...spec, images };
  }
  const deployment = writable(plan.restartsStable ? withPodAnnotation(main, CONFIG_VERSION, rolloutId) : main);
  const start = { line: 1, column: 1 };
  const places = { deployment: start, namespace: start, selector: start, template: start };
  return {
    ...spec,
    manifest: { file: plan.via, deployment: deployment as Manifest['deployment'], namespace, places, others: [] },
  };
};

/** The name of the Secret that a controller makes from this object. */
const secretMadeBy = ({ kind, metadata, spec }: KubeObject): unknown => {
  if (kind === 'Certificate') return fieldsOf(spec)['secretName'];
  return kind === 'ExternalSecret' || kind === 'SealedSecret'
    ? (fieldsOf(fieldsOf(spec)['target'])['name'] ?? metadata.name)
    : null;
};

/** The cluster as the canary will find it: with the new config, hooks, ServiceAccounts and PriorityClasses. */
export const withPlannedObjects = (cluster: Cluster, { items, plan }: ApplicationPlan): Cluster => {
  const planned = (ref: ObjectRef): KubeObject | undefined =>
    items.find(
      (item) => refKey(item.ref) === refKey(ref) || (ref.kind === 'Secret' && secretMadeBy(item.next) === ref.name),
    )?.next;
  const hooks = plan.migrations.filter(({ when }) => when === 'before').map(({ ref }) => ref);
  const created = [...items.filter(({ live }) => live === null).map(({ ref }) => ref), ...hooks];
  const isNew = (kind: string, name: unknown): boolean => created.some((ref) => ref.kind === kind && ref.name === name);
  const admissible = (request: Request): Request => {
    const { spec, ...pod } = fieldsOf(request.body);
    const kinds: Readonly<Record<string, string>> = {
      serviceAccountName: 'ServiceAccount',
      serviceAccount: 'ServiceAccount',
      priorityClassName: 'PriorityClass',
    };
    const kept = Object.entries(fieldsOf(spec)).filter(([key, name]) => !isNew(kinds[key] ?? '', name));
    return { ...request, body: { ...pod, spec: Object.fromEntries(kept) } as Json };
  };
  return {
    ...cluster,
    read: async (ref, signal) => {
      if (ref.kind !== 'ConfigMap' && ref.kind !== 'Secret') return cluster.read(ref, signal);
      // The content of a hook is not known here, so its keys cannot be checked.
      if (hooks.some((hook) => refKey(hook) === refKey(ref)))
        return { kind: 'forbidden', message: 'it is a Helm hook' };
      const value = planned(ref);
      return value === undefined ? cluster.read(ref, signal) : { kind: 'ok', value };
    },
    // A follower is not left behind on the old image.
    list: async (ref, signal) => {
      const listed = await cluster.list(ref, signal);
      if (listed.kind !== 'ok' || plan.via !== 'followers') return listed;
      const next = (one: KubeObject): KubeObject =>
        items.find(({ live }) => live?.metadata.uid === one.metadata.uid)?.next ?? one;
      return { ...listed, value: listed.value.map(next) };
    },
    send: (request, options) =>
      cluster.send(options.dryRun && request.ref.kind === 'Pod' ? admissible(request) : request, options),
  };
};

/** They warn of what a release of the pod template alone leaves out. */
const COVERED: readonly RuleId[] = ['manifest-unreleased-fields', 'manifest-drops-fields', 'helm-managed'];

export const withApplication = (checked: Preflight, { spec }: Planning, planned: ApplicationPlan): Preflight => {
  if (checked.kind === 'unchanged') return checked;
  const { plan, warnings, permissions } = planned;
  const isCovered = ({ rule }: Finding): boolean =>
    COVERED.includes(rule) && (plan.via === 'helm' || rule !== 'helm-managed');
  const findings = [...warnings, ...checked.findings.filter((one) => !isCovered(one))];
  if (checked.kind !== 'ready') return { ...checked, findings };
  const { yieldsToHelm: ownsRoute, ...rolloutPlan } = checked.plan;
  const { manifest, ...target } = rolloutPlan.target;
  const whole = plan.helm !== undefined && ownsRoute ? { ...plan, helm: { ...plan.helm, ownsRoute } } : plan;
  // A template without a manifest is what marks a rollback.
  const version = manifest === undefined || spec.command === 'rollback' ? {} : { manifest };
  return {
    ...checked,
    findings,
    permissions: [...checked.permissions, ...permissions],
    plan: { ...rolloutPlan, target: { ...target, ...version, application: whole } },
  };
};
