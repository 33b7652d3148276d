// Builds the canary's copies of the policies and monitors that cover only stable.
import { type Finding, finding } from '../../../findings/finding.ts';
import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import { fitName } from '../../../kube/objects/fencing-tokens.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import { copiedAnnotations, copiedLabels } from '../../../kube/objects/tracking.ts';
import type { WorkloadRequest } from '../../../ports/workload.ts';
import type { CopiedResource, UnroutedTarget } from '../../../rollout/model/plan.ts';
import type { CopiedKind } from '../../../rollout/model/spec.ts';
import { type Fields, fieldsOf, listOf } from '../../../util/shape.ts';
import { asCanary } from '../preview/pod.ts';
import { isOfRollout } from '../read/discovery.ts';
import { type Deployment, texts, toJson, without } from '../read/shape.ts';
import { withNewTemplate } from '../read/template.ts';
import {
  budgetOf,
  type Covered,
  contentForAttached,
  copyRef,
  isAttached,
  lackingCopies,
  lackingPeers,
  peersRef,
} from './copied-policies.ts';
import { MAX_COPIED_BYTES } from './copied-resources.ts';
import { canaryDeploymentSelector, canaryLabels, selectorJson } from './copy.ts';
import { specForCanaryHost } from './destination-rules.ts';
import { specForCanary, specOfPeers } from './network-policies.ts';

export interface Copies {
  readonly companions: readonly CopiedResource[];
  readonly findings: readonly Finding[];
}

const MOST_COPIES = 50;
export const LONGEST_NAME = 253;

type Named = UnroutedTarget;

/** What copies are made from. `canary`: a user's own Deployment that is the canary; null: it is made. */
export interface CopySources {
  readonly cache: ObjectCache;
  readonly request: WorkloadRequest;
  readonly target: Named;
  readonly stable: Deployment;
  readonly canary: Deployment | null;
  readonly service: KubeObject | null;
}

const coveredOf = ({ target, stable, canary, service }: CopySources): Covered => ({
  namespace: target.namespace,
  pods: {
    stable: stable.labels,
    canary: canary?.labels ?? canaryLabels(withNewTemplate(stable, target).labels, target.relabel),
  },
  services:
    service === null || target.canaryService === null
      ? null
      : { stable: service.metadata.labels ?? {}, canary: copiedLabels(service) },
  hosts:
    target.service === null || target.canaryService === null
      ? null
      : { stable: target.service, canary: target.canaryService },
});

/** `content`: what there is beside its metadata. */
export const copiedResource = (ref: ObjectRef, of: KubeObject, content: Fields): CopiedResource => ({
  ref,
  body: toJson({
    apiVersion: ref.apiVersion,
    kind: ref.kind,
    metadata: { labels: copiedLabels(of), annotations: copiedAnnotations(of) },
    ...content,
  }),
});

/** The canary Deployment's own selector: it matches the canary's pods, and is known to match no others. */
const podSelector = ({ target, stable, canary }: CopySources): Fields =>
  selectorJson(canary?.selector ?? canaryDeploymentSelector(withNewTemplate(stable, target), target.relabel));

/** What lets the canary through has to let the pod of a preview through. */
const networkSelector = (sources: CopySources): Fields => {
  const own = sources.target.preview?.own ?? null;
  const selector = podSelector(sources);
  if (own === null) return selector;
  const values = (key: string): readonly string[] => [sources.target.relabel[key] ?? '', own.relabel[key] ?? ''];
  return {
    matchLabels: without(fieldsOf(selector['matchLabels']), new Set(Object.keys(own.relabel))),
    matchExpressions: [
      ...listOf(selector['matchExpressions']),
      ...Object.keys(own.relabel).map((key) => ({ key, operator: 'In', values: values(key) })),
    ],
  };
};

/** One object as the canary's copy has it. */
const copiedContent = (kind: CopiedKind, object: KubeObject, sources: CopySources, covered: Covered): Fields => {
  const selector = podSelector(sources);
  if (!isAttached(kind)) return { spec: copiedSpec(kind, object, sources, covered, selector) };
  // Istio knows no expressions.
  const labels = { ...texts(selector['matchLabels']), ...sources.target.relabel };
  return contentForAttached(object, covered, labels);
};

const copiedSpec = (
  kind: CopiedKind,
  object: KubeObject,
  sources: CopySources,
  covered: Covered,
  selector: Fields,
): Fields => {
  const spec = fieldsOf(object['spec']);
  switch (kind) {
    case 'NetworkPolicy':
      return specForCanary(object, covered.pods, networkSelector(sources), covered.namespace);
    case 'PodDisruptionBudget':
      return {
        ...without(spec, new Set(['minAvailable'])),
        selector,
        maxUnavailable: budgetOf(spec, sources.stable.replicas),
      };
    case 'ServiceMonitor':
    case 'VMServiceScrape':
      // All labels of the canary Service: fewer could be another Service's too.
      return {
        ...without(spec, new Set(['namespaceSelector'])),
        selector: { matchLabels: covered.services?.canary ?? {} },
      };
    case 'PodMonitor':
    case 'VMPodScrape':
    case 'PodMonitoring':
      return { ...without(spec, new Set(['namespaceSelector'])), selector };
    case 'DestinationRule':
      return covered.hosts === null
        ? spec
        : specForCanaryHost(object, covered.hosts, covered.pods, sources.target.relabel);
    default:
      return spec;
  }
};

const copiesOf = (kind: CopiedKind, sources: CopySources, covered: Covered): readonly CopiedResource[] => {
  const { namespace } = covered;
  const objects = listIn(sources.cache, listRef(COPIED[kind], namespace));
  const isWanted = ({ metadata }: KubeObject): boolean =>
    !sources.request.left.includes(`${COPIED[kind].kind}/${metadata.name}`);
  const copies = lackingCopies(kind, objects, covered)
    .filter(isWanted)
    .map((object) =>
      copiedResource(copyRef(kind, object, covered), object, copiedContent(kind, object, sources, covered)),
    );
  if (kind !== 'NetworkPolicy') return copies;
  const selector = networkSelector(sources);
  const peers = lackingPeers(objects, covered)
    .filter(({ policy }) => isWanted(policy))
    .map(({ policy, missing }) =>
      copiedResource(peersRef(policy, namespace), policy, {
        spec: specOfPeers(policy, missing, covered.pods, selector, namespace),
      }),
    );
  return [...copies, ...peers];
};

/** Of the preview, by that of the canary. */
export const previewCopyRef = (ref: ObjectRef): ObjectRef => ({
  ...ref,
  name: fitName(`preview-${ref.name}`, LONGEST_NAME),
});

/** Authentication and TLS policies that are copied for the canary must cover the preview's pod and Service too. */
const previewCopies = (sources: CopySources, ofCanary: readonly CopiedResource[]): readonly CopiedResource[] => {
  const own = sources.target.preview?.own ?? null;
  if (own === null) return [];
  const ofPreview = { ...sources, target: asCanary(sources.target, own) };
  return sources.request.copy
    .filter((kind) => isAttached(kind) || kind === 'DestinationRule')
    .flatMap((kind) => copiesOf(kind, ofPreview, coveredOf(ofPreview)))
    .filter(({ ref }) => ofCanary.some((one) => refKey(one.ref) === refKey(ref)))
    .map(({ ref, body }) => ({ ref: previewCopyRef(ref), body }));
};

const bytesOf = (companions: readonly CopiedResource[]): number => Buffer.byteLength(JSON.stringify(companions));

export const fitsTheState = (companions: readonly CopiedResource[]): boolean =>
  companions.length <= MOST_COPIES && bytesOf(companions) <= MAX_COPIED_BYTES;

const tooLarge = (companions: readonly CopiedResource[], namespace: string): readonly Finding[] => {
  if (fitsTheState(companions)) return [];
  const bytes = bytesOf(companions);
  const message = `The canary needs ${companions.length} copied objects (${Math.ceil(bytes / 1024)} KiB), but the rollout's state can hold at most ${MOST_COPIES} objects and ${MAX_COPIED_BYTES / 1024} KiB.`;
  const advice = 'Copy fewer kinds, or change the large policies to select the canary too.';
  return [finding('copies-too-large', `namespace ${namespace}`, message, advice)];
};

/** A budget of nothing is copied as it is: the user said so, and should hear what it means. */
const strictBudgets = (companions: readonly CopiedResource[]): readonly Finding[] =>
  companions
    .filter(({ ref, body }) => ref.kind === 'PodDisruptionBudget' && isZero(body))
    .map(({ ref }) =>
      finding(
        'pdb-blocks-eviction',
        refText(ref),
        `${refText(ref)}, like the original, allows no evictions. Draining a node with a canary pod blocks until the rollout ends.`,
      ),
    );

const isZero = (body: CopiedResource['body']): boolean =>
  ['0', '0%'].includes(String(fieldsOf(fieldsOf(body)['spec'])['maxUnavailable']));

/** Copies of what covers stable and not the canary, of the kinds that were asked for. */
export const copiesFor = (sources: CopySources): Copies => {
  const covered = coveredOf(sources);
  const ofCanary = sources.request.copy.flatMap((kind) => copiesOf(kind, sources, covered));
  const companions = [...ofCanary, ...previewCopies(sources, ofCanary)];
  const large = tooLarge(companions, covered.namespace);
  if (large.length > 0) return { companions: [], findings: large };
  return { companions, findings: strictBudgets(companions) };
};

/** Objects that have the name of a copy and are not this rollout's. */
export const namesTaken = (
  { cache, request }: Pick<CopySources, 'cache' | 'request'>,
  companions: readonly CopiedResource[],
): readonly KubeObject[] =>
  companions.flatMap(({ ref }) =>
    listIn(cache, listRef(ref, ref.namespace)).filter(
      (object) => object.metadata.name === ref.name && !isOfRollout(object, request),
    ),
  );
