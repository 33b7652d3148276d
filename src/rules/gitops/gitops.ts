import { type Finding, finding } from '../../findings/finding.ts';
import type { FieldPath } from '../../kube/objects/field-managers.ts';
import { pointerParts } from '../../kube/objects/json-patch.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import { type Owner, ownerOf, ownerText, routeOwners } from '../../kube/objects/owner.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { formatDuration } from '../../util/format.ts';
import { deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { findKeel, findTriggers } from './image-triggers.ts';
import { snippetFor } from './snippets.ts';

const TEMPLATE: FieldPath = ['f:spec', 'f:template'];

/** What promotion writes of stable: the images by container, or the whole template. */
const templatePaths = ({ images, template }: Target): readonly FieldPath[] =>
  template !== null
    ? [TEMPLATE]
    : images.map(({ container }) => [
        ...TEMPLATE,
        'f:spec',
        'f:containers',
        `k:${JSON.stringify({ name: container })}`,
        'f:image',
      ]);

const ownerIn = (cache: ObjectCache, ref: ObjectRef, paths: readonly FieldPath[]): Owner | null => {
  const object = objectIn(cache, ref);
  return object === null ? null : ownerOf(object, paths);
};

// --- stable -----------------------------------------------------------------------

/** When the owner's version comes back, as far as the object tells. */
const RETURNS: Readonly<Record<Exclude<Owner['tool'], 'helm'>, string>> = {
  'argo-cd': 'at its next sync, and within seconds where it heals by itself, which the object does not tell',
  kustomization: 'at its next reconciliation',
  'helm-release': 'at its next upgrade, and earlier with `driftDetection`, which the object does not tell',
  'config-sync': 'within seconds',
};

/** The others are those of its Helm operator: https://github.com/fluxcd/flagger/issues/706 */
const OF_FIRST_FLUX = ['fluxcd.io/sync-checksum', 'flux.weave.works/antecedent', 'helm.fluxcd.io/antecedent'];

/**
 * Flux 1 applies all of git at each sync, but for what has `fluxcd.io/ignore` (github.com/fluxcd/flux,
 * pkg/cluster/kubernetes/sync.go). Only a warning: its mark stays where it was removed long ago.
 */
const firstFlux = (cache: ObjectCache, ref: ObjectRef): readonly Finding[] => {
  const annotations = objectIn(cache, ref)?.metadata.annotations ?? {};
  const mark = OF_FIRST_FLUX.find((key) => annotations[key] !== undefined);
  if (mark === undefined || annotations['fluxcd.io/ignore'] === 'true') return [];
  const text = 'Flux 1 has applied it: if that still runs, its next sync brings the old version back';
  const advice = `set \`until: promotion\`, and commit the version to git once the canary has passed (docs/gitops.md); if Flux 1 is gone, remove the annotation ${mark}`;
  return [finding('flux-v1-managed', refText(ref), `${refText(ref)}: ${text}`, advice)];
};

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** A ConfigMap, a ClusterRole or a SIG Apps Application as owner usually serves garbage collection only. */
const PASSIVE_GROUPS = ['', 'rbac.authorization.k8s.io', 'app.k8s.io'];

const isPassive = (owner: OwnerReference): boolean => PASSIVE_GROUPS.includes(groupOf(owner));

const findingFor = (ref: ObjectRef, owner: OwnerReference, effect: string, refusal: string | null): Finding => {
  const where = refText(ref);
  const name = plain(`${owner.kind} ${owner.name} (${owner.apiVersion})`);
  const message = `${where} is owned by ${name}. If an operator reconciles it, ${effect}.`;
  return refusal === null || isPassive(owner)
    ? finding('owner-reference', where, message, null, { severity: 'warning' })
    : finding('owner-reference', where, message, refusal, { allow: 'drift' });
};

/**
 * `controller: true` is optional, and operators leave it out. Such an owner may also be there for garbage collection only, so
 * the refusal can be overridden. An owner with `controller: true` has been refused before the checks run.
 */
const findOwnerReferences = ({ spec, target }: Situation, cache: ObjectCache): readonly Finding[] => {
  const of = (ref: ObjectRef, effect: string, refusal: string | null): readonly Finding[] =>
    (objectIn(cache, ref)?.metadata.ownerReferences ?? [])
      .filter(({ controller }) => controller !== true)
      .map((owner) => findingFor(ref, owner, effect, refusal));
  const [own] = kindOf(target).updatesStable ? [] : target.routes;
  const advice =
    own === undefined
      ? 'Set `until: promotion`, and update the owner in a step that runs when the canary has passed (docs/gitops.md).'
      : 'Release through its owner.';
  const stable =
    spec.conduct.until?.kind === 'promotion'
      ? []
      : of(own ?? deploymentRef(target, 'stable'), 'it will undo the promotion', advice);
  const canary =
    kindOf(target).canary !== 'borrowed'
      ? []
      : of(
          deploymentRef(target, 'canary'),
          'it may reset the image and replicas while the canary has traffic',
          'Name a Deployment without an owner, or leave `canary-deployment` out.',
        );
  const routes = own === undefined ? target.routes : [];
  return [...stable, ...canary, ...routes.flatMap((ref) => of(ref, 'it may reset the weights', null))];
};

const stableFindings = ({ spec, target, plan }: Situation, cache: ObjectCache): readonly Finding[] => {
  const [own] = kindOf(target).updatesStable ? [] : target.routes;
  const ref = own ?? deploymentRef(target, 'stable');
  const owner = ownerIn(cache, ref, templatePaths(target));
  if (owner === null) return spec.conduct.until?.kind === 'promotion' ? [] : firstFlux(cache, ref);
  if (owner.tool === 'helm')
    return [finding('helm-managed', refText(ref), `${refText(ref)}: ${helmText(owner)}`, HELM_ADVICE)];
  // Then the owner itself updates stable.
  if (spec.conduct.until?.kind === 'promotion') return [];
  const what = target.template === null ? 'image' : 'pod template';
  const text = `${ownerText(owner)} owns its ${what}: after the promotion it would put its own version back, ${RETURNS[owner.tool]}`;
  const canLeave =
    own === undefined && (plan === null || (plan.abilities.allTraffic && plan.promoteAt === 'all-traffic'));
  const leave =
    '`until: promotion` ends the job with all traffic on the canary: commit the new version to git, and `command: resume` finishes (docs/gitops.md)';
  const first = 'release through git instead of this step, and let the owner update stable';
  return [
    finding('gitops-owns-stable', refText(ref), `${refText(ref)}: ${text}`, canLeave ? leave : first, {
      allow: 'drift',
    }),
  ];
};

/**
 * Helm compares the old chart, the new one and what is there: an image that the chart names is set to the chart's, whether
 * the chart changed or not (https://helm.sh/docs/faq/changes_since_helm2/#improved-upgrade-strategy-3-way-strategic-merge-patches).
 */
const helmText = (owner: Owner): string =>
  `${ownerText(owner)} owns it: after a promotion, the next \`helm upgrade\` brings the old version back`;

/** The warning is shown after a rollback too, so it does not name the new tag. */
const HELM_ADVICE =
  'Update the values of the chart (often `image.tag`) in a step that runs only if the release was promoted (docs/gitops.md).';

// --- what else is written ---------------------------------------------------------

const canaryFindings = ({ target }: Situation, cache: ObjectCache): readonly Finding[] => {
  if (kindOf(target).canary !== 'borrowed') return [];
  const ref = deploymentRef(target, 'canary');
  const owner = ownerIn(cache, ref, [...templatePaths(target), ['f:spec', 'f:replicas']]);
  if (owner === null || owner.tool === 'helm') return [];
  const text = `${ownerText(owner)} owns the canary, whose image and replicas the rollout sets: it may put them back while it has traffic`;
  return [
    finding('gitops-owns-canary', refText(ref), `${refText(ref)}: ${text}`, 'let it ignore both (docs/gitops.md)', {
      allow: 'drift',
    }),
  ];
};

const routeFindings = ({ target, plan, fields }: Situation, cache: ObjectCache): readonly Finding[] =>
  routeOwners(cache, target.routes, fields).flatMap(({ route, owner }) => {
    const snippet = snippetFor(owner, route, fields[refKey(route)] ?? []);
    if (snippet === null) return [];
    const settleTime = plan === null ? '' : ` for ${formatDuration(plan.timings.standMs)}`;
    const early =
      plan?.abilities.unit === 'requests' && !plan.abilities.zeroWeightEntry
        ? 'The canary has an entry from the first weight on, so that this is found no earlier'
        : `Before any traffic moves, the new entry has to stand${settleTime}`;
    const when =
      owner.tool === 'argo-cd' || owner.tool === 'config-sync'
        ? `${early}; whenever it is put back, the traffic returns to stable.`
        : `${early}, but Flux comes by less often than that; when it puts the entry back, the traffic returns to stable.`;
    const text = `${ownerText(owner)} owns the entries that the rollout writes, and may put them back. ${when} To have them left alone, add:`;
    return [finding('gitops-owns-route', refText(route), `${refText(route)}: ${text}`, snippet)];
  });

/** `/spec/minReplicas` → `f:spec`, `f:minReplicas` */
const pathOfPointer = (pointer: string): FieldPath => pointerParts(pointer).map((part) => `f:${part}`);

const autoscalerFindings = ({ target: { autoscaler } }: Situation, cache: ObjectCache): readonly Finding[] => {
  if (autoscaler === null) return [];
  const pointers = autoscaler.fields.map(({ path }) => path);
  const owner = ownerIn(cache, autoscaler.ref, pointers.map(pathOfPointer));
  const snippet = owner === null ? null : snippetFor(owner, autoscaler.ref, pointers);
  if (owner === null || snippet === null) return [];
  const text = `${ownerText(owner)} owns what the rollout holds stable's size with, and may put it back: stable could then shrink while it is the way back. To have it left alone, add:`;
  return [finding('gitops-owns-autoscaler', refText(autoscaler.ref), `${refText(autoscaler.ref)}: ${text}`, snippet)];
};

// --- the check -------------------------------------------------------------------

/** Tools that put objects back to what stands in git or in a chart. Whether they do is not written on the objects. */
export const gitops: ClusterRule = {
  name: 'gitops',
  ofAll: true,
  reads: () => [],
  permissions: [],
  find: (situation, cache) => [
    ...stableFindings(situation, cache),
    ...findOwnerReferences(situation, cache),
    ...findTriggers(cache, situation.target),
    ...findKeel(cache, situation.target),
    ...canaryFindings(situation, cache),
    ...routeFindings(situation, cache),
    ...autoscalerFindings(situation, cache),
  ],
};
