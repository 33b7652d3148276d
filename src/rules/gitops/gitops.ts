import { type Finding, finding } from '../../findings/finding.ts';
import type { FieldPath } from '../../kube/objects/field-managers.ts';
import { pointerPart, pointerParts } from '../../kube/objects/json-patch.ts';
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
import { isInPlace } from '../../rollout/machine/phases/in-place.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { formatDuration } from '../../util/format.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

/**
 * What to add where the owner is declared, so that it leaves our fields alone. Values come from names that Kubernetes has
 * checked (ours, the route's, the Service's), and from labels that were.
 */

type Token = { readonly kind: 'field' | 'entries' | 'entry'; readonly text: string };

/**
 * `spec.rules[0].backendRefs[checkout].weight`: fields, all entries (`[0]`, `[]`), the entry of a name, or of another member
 * (`route[destination.host=checkout]`).
 */
const tokensOf = (field: string): readonly Token[] =>
  [...field.matchAll(/([^.[\]]+)|\[([^\]]*)\]/g)].map(([, name, entry = '']): Token => {
    if (name !== undefined) return { kind: 'field', text: name };
    return /^\d*$/.test(entry) ? { kind: 'entries', text: entry } : { kind: 'entry', text: entry };
  });

const unique = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

/** One jq path for the field in every rule: `.spec.rules[]?.backendRefs[]? | select(.name == "checkout") | .weight`. */
const jqPath = (field: string): string =>
  tokensOf(field).reduce((path, { kind, text }) => {
    if (kind === 'entries') return `${path}[]?`;
    if (kind === 'entry') {
      const [member = '', value] = text.split('=');
      const [name, is] = value === undefined ? ['name', member] : [member, value];
      return `${path}[]? | select(.${name} == ${JSON.stringify(is)})`;
    }
    return path.endsWith(')') ? `${path} | .${text}` : `${path}.${text}`;
  }, '');

/** JSON Pointers know no names, only places: down to the list that has the entry. */
const pointer = (field: string): string => {
  const tokens = tokensOf(field);
  const end = tokens.findIndex(({ kind, text }) => kind === 'entry' || (kind === 'entries' && text === ''));
  return tokens
    .slice(0, end === -1 ? tokens.length : end)
    .map(({ text }) => `/${pointerPart(text)}`)
    .join('');
};

/** `fields` as a router names them, or JSON Pointers. null: the owner does nothing by itself, or nothing is to be left alone. */
export const snippetFor = (owner: Owner, ref: ObjectRef, fields: readonly string[]): string | null => {
  if (fields.length === 0) return null;
  switch (owner.tool) {
    case 'argo-cd':
      return lines([...ARGO_CD_NOTE, ...argoCd(owner, ref, fields)]);
    case 'kustomization':
      return lines([...KUSTOMIZATION_NOTE, ...kustomization(owner, ref, pointersOf(fields))]);
    case 'helm-release':
      return lines(helmRelease(owner, ref, pointersOf(fields)));
    case 'config-sync':
      return lines(CONFIG_SYNC);
    case 'helm':
      return null;
  }
};

const lines = (texts: readonly string[]): string => texts.join('\n');
const isPointer = (field: string): boolean => field.startsWith('/');
const pointersOf = (fields: readonly string[]): readonly string[] =>
  unique(fields.map((field) => (isPointer(field) ? field : pointer(field))));

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

const metadata = ({ name, namespace }: Owner): readonly string[] => [
  ...(name === null ? [] : ['metadata:', `  name: ${name}`]),
  ...(name === null || namespace === null ? [] : [`  namespace: ${namespace}`]),
];

/** With RespectIgnoreDifferences a sync takes lists of custom resources whole from the cluster: https://github.com/argoproj/argo-cd/issues/17694. */
const ARGO_CD_NOTE = ['# While this is set, a sync does not update these lists. Remove it to change them in git.'];

/** https://argo-cd.readthedocs.io/en/stable/user-guide/diffing/ and …/sync-options/#respect-ignore-difference-configs */
const argoCd = (owner: Owner, ref: ObjectRef, fields: readonly string[]): readonly string[] => {
  const jq = unique(fields.filter((field) => !isPointer(field)).map(jqPath));
  const pointers = fields.filter(isPointer);
  return [
    'apiVersion: argoproj.io/v1alpha1',
    'kind: Application',
    ...metadata(owner),
    'spec:',
    '  ignoreDifferences:',
    `    - group: ${groupOf(ref) === '' ? '""' : groupOf(ref)}`,
    `      kind: ${ref.kind}`,
    `      name: ${ref.name}`,
    `      namespace: ${ref.namespace}`,
    ...(jq.length === 0 ? [] : ['      jqPathExpressions:', ...jq.map((path) => `        - ${quoted(path)}`)]),
    ...(pointers.length === 0 ? [] : ['      jsonPointers:', ...pointers.map((path) => `        - ${quoted(path)}`)]),
    '  syncPolicy:',
    '    syncOptions:',
    '      - RespectIgnoreDifferences=true',
  ];
};

const target = (ref: ObjectRef, indent: string): readonly string[] =>
  [
    'target:',
    ...(groupOf(ref) === '' ? [] : [`  group: ${groupOf(ref)}`]),
    `  kind: ${ref.kind}`,
    `  name: ${ref.name}`,
    `  namespace: ${ref.namespace}`,
  ].map((line) => `${indent}${line}`);

const KUSTOMIZATION_NOTE = [
  '# Needs kustomize-controller 1.9 or later. On older versions, annotate the object in git with',
  '# kustomize.toolkit.fluxcd.io/ssa: IfNotPresent (Merge is not enough: these lists have one owner).',
];

/** https://fluxcd.io/flux/components/kustomize/kustomizations/#ignore-rules: what another tool patches is adopted. */
const kustomization = (owner: Owner, ref: ObjectRef, pointers: readonly string[]): readonly string[] => [
  'apiVersion: kustomize.toolkit.fluxcd.io/v1',
  'kind: Kustomization',
  ...metadata(owner),
  'spec:',
  '  ignore:',
  '    - paths:',
  ...pointers.map((path) => `        - ${quoted(path)}`),
  ...target(ref, '      '),
];

/** https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/ignore-object-mutations */
const CONFIG_SYNC = [
  '# Add this to the object in git. While it is set, changes in git are not applied to the object.',
  'metadata:',
  '  annotations:',
  '    client.lifecycle.config.k8s.io/mutation: ignore',
];

/** https://fluxcd.io/flux/components/helm/helmreleases/#ignore-rules */
const helmRelease = (owner: Owner, ref: ObjectRef, pointers: readonly string[]): readonly string[] => [
  'apiVersion: helm.toolkit.fluxcd.io/v2',
  'kind: HelmRelease',
  ...metadata(owner),
  'spec:',
  '  driftDetection:',
  '    ignore:',
  '      - paths:',
  ...pointers.map((path) => `          - ${quoted(path)}`),
  ...target(ref, '        '),
];

const TRIGGERS = 'image.openshift.io/triggers';

const KEEL = 'keel.sh/policy';

/** The policies by which Keel updates; any other word is none (github.com/keel-hq/keel, internal/policy/policy.go). */
const UPDATING = /^(all|major|minor|patch|force)$|^(glob|regexp):/;

/** Only a warning: whether Keel runs, and whether the next tag fits its policy, is not written on the Deployment. */
const findKeel = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = deploymentRef(target, 'stable');
  const metadata = objectIn(cache, ref)?.metadata;
  const policy = metadata?.annotations?.[KEEL] ?? metadata?.labels?.[KEEL];
  if (policy === undefined || !UPDATING.test(policy)) return [];
  const message = `${refText(ref)} has \`${KEEL}: ${plain(policy)}\`. Keel may deploy an image to stable as soon as it is pushed, without canary steps, even after a rollback.`;
  const advice = `Remove ${KEEL} from the Deployment, so that only releases change the image.`;
  return [finding('keel-policy', refText(ref), message, advice)];
};

interface Trigger {
  readonly stream: string;
  /** `spec.template.spec.containers[?(@.name=="web")].image`, or with a number in the brackets. */
  readonly field: string;
}

/** As `oc new-app` and `oc set triggers` write them (github.com/openshift/library-go, pkg/image/trigger/types.go). */
const activeIn = (text: string): readonly Trigger[] => {
  try {
    return listOf(JSON.parse(text))
      .map(fieldsOf)
      .filter(({ paused }) => String(paused) !== 'true')
      .map(({ from, fieldPath }) => ({
        stream: textOf(fieldsOf(from)['name']) ?? '?',
        field: textOf(fieldPath) ?? '',
      }));
  } catch {
    return [];
  }
};

/** One that writes a container which is not released changes nothing of the release. */
const isOfRelease = ({ field }: Trigger, { images, template }: Target): boolean => {
  const [, name] = /@\.name\s*==?\s*\\?["']([^"'\\]+)/.exec(field) ?? [];
  return template !== null || name === undefined || images.some(({ container }) => container === name);
};

/**
 * The controller writes the stream's image whenever the Deployment changes, so that `kubectl set image` and a promotion are
 * undone at once: https://github.com/openshift/origin/issues/25662.
 */
const findTriggers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = deploymentRef(target, 'stable');
  const text = objectIn(cache, ref)?.metadata.annotations?.[TRIGGERS];
  const trigger = text === undefined ? undefined : activeIn(text).find((one) => isOfRelease(one, target));
  if (trigger === undefined) return [];
  const message = `${refText(ref)} has an OpenShift image trigger, which reverts any promoted image to ImageStreamTag ${plain(trigger.stream)}.`;
  const advice = `Disable the trigger: \`oc -n ${target.namespace} set triggers deployment/${target.deployment} --manual\``;
  return [finding('openshift-image-trigger', refText(ref), message, advice)];
};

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
  'argo-cd': 'at its next sync, or within seconds if self-heal is enabled',
  kustomization: 'at its next reconciliation',
  'helm-release': 'at its next upgrade, or earlier if `driftDetection` is enabled',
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
  const text = 'Flux 1 applied this object. If Flux 1 is still running, its next sync restores the old version.';
  const advice = `Set \`until: promotion\`, and commit the version to git once the canary has passed (docs/guides/gitops.md). If Flux 1 is no longer running, remove the annotation ${mark}.`;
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
      ? 'Set `until: promotion`, and update the owner in a step that runs when the canary has passed (docs/guides/gitops.md).'
      : 'Release through the owning resource.';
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
          'Use a Deployment without an owner, or remove `canary-deployment`.',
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
  const text = `its ${what} is managed by ${ownerText(owner)}, which would revert the promotion ${RETURNS[owner.tool]}.`;
  const canLeave = own === undefined && (plan === null || !isInPlace(plan));
  const leave =
    'Set `until: promotion` to end the job when the canary has passed. Then commit the new version to git, and finish with `command: resume` (docs/guides/gitops.md).';
  const first = 'Release through git instead of this step, and let the GitOps controller update stable.';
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
  `it is managed by ${ownerText(owner)}. After a promotion, the next \`helm upgrade\` restores the old version.`;

/** The warning is shown after a rollback too, so it does not name the new tag. */
const HELM_ADVICE =
  "Update the chart's values (often `image.tag`) in a step that runs only after a promotion (docs/guides/gitops.md).";

// --- what else is written ---------------------------------------------------------

const canaryFindings = ({ target }: Situation, cache: ObjectCache): readonly Finding[] => {
  if (kindOf(target).canary !== 'borrowed') return [];
  const ref = deploymentRef(target, 'canary');
  const owner = ownerIn(cache, ref, [...templatePaths(target), ['f:spec', 'f:replicas']]);
  if (owner === null || owner.tool === 'helm') return [];
  const text = `the canary is managed by ${ownerText(owner)}, which may revert its image and replicas while it has traffic.`;
  return [
    finding(
      'gitops-owns-canary',
      refText(ref),
      `${refText(ref)}: ${text}`,
      'Configure it to ignore both fields (docs/guides/gitops.md).',
      {
        allow: 'drift',
      },
    ),
  ];
};

const routeFindings = ({ target, plan, fields }: Situation, cache: ObjectCache): readonly Finding[] =>
  routeOwners(cache, target.routes, fields).flatMap(({ route, owner }) => {
    const snippet = snippetFor(owner, route, fields[refKey(route)] ?? []);
    if (snippet === null) return [];
    const settleTime = plan === null ? '' : ` for ${formatDuration(plan.timings.standMs)}`;
    const early =
      plan?.abilities.unit === 'requests' && !plan.abilities.zeroWeightEntry
        ? 'The canary backend is only added at the first weight, so a revert cannot be detected earlier'
        : `Before any traffic shifts, the canary backend must stay in place${settleTime}`;
    const when =
      owner.tool === 'argo-cd' || owner.tool === 'config-sync'
        ? `${early}. If it is reverted at any time, traffic returns to stable.`
        : `${early}, but Flux reconciles less often than that. If Flux reverts the backend, traffic returns to stable.`;
    const text =
      target.selectors === undefined
        ? `the route backends are managed by ${ownerText(owner)}, which may revert the rollout's changes. ${when} To prevent reverts, add:`
        : `its selector is managed by ${ownerText(owner)}, which may switch it back to stable and so end the rollout. To prevent that, add:`;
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
  const text = `the autoscaler fields that pin stable's size are managed by ${ownerText(owner)}, which may revert them. Stable could then be too small for a rollback. To prevent reverts, add:`;
  return [finding('gitops-owns-autoscaler', refText(autoscaler.ref), `${refText(autoscaler.ref)}: ${text}`, snippet)];
};

// --- the check -------------------------------------------------------------------

/** Tools that may revert objects to their state in git or in a chart. The objects do not show whether they will. */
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
