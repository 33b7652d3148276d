import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { isTrue } from '../../kube/objects/conditions.ts';
import { fitName, type Guard, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, testOf } from '../../kube/objects/json-patch.ts';
import {
  conditionNow,
  isSameTemplate,
  KNATIVE,
  knativeRef,
  latestCreated,
  latestReady,
  pinned,
  placesIn,
  REVISION,
  templateOf,
  trafficOf,
} from '../../kube/objects/knative.ts';
import {
  type KubeObject,
  listRef,
  type ObjectCache,
  objectIn,
  objectRef,
  type Permission,
  POD,
  type ReadRef,
  type Request,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import { runsImages } from '../../kube/objects/pair.ts';
import type { Workload, WorkloadRequest } from '../../ports/workload.ts';
import type { ContainerImage, Target, UnroutedTarget } from '../../rollout/model/plan.ts';
import type { ArmStatus, Progress, WorkloadStage } from '../../rollout/model/rollout.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { type Arm, type Json, ok, problem } from '../../util/units.ts';
import { worstPod } from '../deployment/read/pod-problem.ts';
import { livesOf } from '../deployment/read/restarts.ts';
import { containersOf, items, plain, texts, toJson, without } from '../deployment/read/shape.ts';
import { podSpecWithImages, templateHash } from '../deployment/read/template.ts';
import { chooseImages } from '../deployment/version/images.ts';
import { DONE, pending, type Requests } from '../requests.ts';
import {
  complaintOf,
  isAsleep,
  isPinned,
  isPinnedByStatus,
  podsExpression,
  podsIn,
  podsOf,
  reads,
  revisionRef,
  SERVICE_LABEL,
  servingRevision,
} from './read.ts';

export const TITLE = 'Knative Service';

const listKnativeDiscoveryReads = ({ namespace, deployment }: WorkloadRequest): readonly ReadRef[] => [
  objectRef(KNATIVE, namespace, deployment),
  listRef(REVISION, namespace, `${SERVICE_LABEL}=${deployment}`),
];

const findKnativeService = (cache: ObjectCache, { namespace, deployment }: WorkloadRequest): KubeObject | null =>
  objectIn(cache, objectRef(KNATIVE, namespace, deployment));

const createServiceFindingBuilder =
  ({ namespace, deployment }: WorkloadRequest) =>
  (rule: RuleId, text: string, advice: string): Finding => {
    const where = `${TITLE} ${namespace}/${deployment}`;
    return finding(rule, where, `${where} ${text}.`, advice);
  };

/**
 * Predicts the name of the next Knative revision: the Service's name plus a number that each new template raises by one
 * (pkg/reconciler/configuration/resources/revision.go). Returns null if the latest revision's name does not follow this
 * pattern.
 */
export const nextRevision = (service: KubeObject): string | null => {
  const { name } = service.metadata;
  const latestRevision = latestCreated(service);
  const sequenceNumber = latestRevision.startsWith(`${name}-`) ? latestRevision.slice(name.length + 1) : '';
  return /^\d{5,10}$/.test(sequenceNumber) ? `${name}-${String(Number(sequenceNumber) + 1).padStart(5, '0')}` : null;
};

/** Keeps `NAME-00001-deployment` within 63 characters. Knative truncates a longer name and adds a hash. */
const MAX_SERVICE_NAME_LENGTH = 46;

const checkKnativeServiceReleasable = (service: KubeObject, request: WorkloadRequest): readonly Finding[] => {
  const buildFinding = createServiceFindingBuilder(request);
  const { name, deletionTimestamp } = service.metadata;
  if (deletionTimestamp !== undefined)
    return [buildFinding('stable-terminating', 'is being deleted', 'Recreate it first.')];
  if (!isTrue(conditionNow(service, 'Ready'))) {
    const reason = complaintOf(service, 'Ready');
    const text = `is not ready${reason === null ? '' : ` (${reason})`}`;
    return [buildFinding('stable-not-ready', text, 'Wait until it is ready, or fix it first.')];
  }
  if (textOf(fieldsOf(templateOf(service)['metadata'])['name']) !== null)
    return [
      buildFinding(
        'knative-revision-name',
        'sets its own revision name (spec.template.metadata.name), which a new revision cannot reuse',
        'Remove that field, so that Knative generates revision names.',
      ),
    ];
  if (name.length > MAX_SERVICE_NAME_LENGTH || nextRevision(service) === null)
    return [
      buildFinding(
        'knative-revision-name',
        `has the latest revision ${latestCreated(service) || 'none'}, from which the next revision's name cannot be derived`,
        `Keep the Service name within ${MAX_SERVICE_NAME_LENGTH} characters, and deploy once without a revision name so that Knative generates it.`,
      ),
    ];
  return [];
};

/**
 * The `kn` CLI records the image that the user requested in this annotation (knative/client,
 * pkg/serving/config_changes.go).
 */
const USER_IMAGE_ANNOTATION = 'client.knative.dev/user-image';

const withTemplateImages = (template: Fields, images: readonly ContainerImage[]): Fields => {
  const metadata = fieldsOf(template['metadata']);
  const annotations = texts(metadata['annotations']);
  const [firstImage] = images;
  const hasUserImageAnnotation = firstImage !== undefined && annotations[USER_IMAGE_ANNOTATION] !== undefined;
  return {
    ...template,
    ...(hasUserImageAnnotation
      ? { metadata: { ...metadata, annotations: { ...annotations, [USER_IMAGE_ANNOTATION]: firstImage.image } } }
      : {}),
    spec: podSpecWithImages(fieldsOf(template['spec']), images),
  };
};

const assignImagesToKnativeContainers = (service: KubeObject, { version }: WorkloadRequest) =>
  chooseImages(
    {
      name: service.metadata.name,
      containers: containersOf(fieldsOf(templateOf(service)['spec'])),
      title: TITLE,
    },
    version.kind === 'images' ? version.images : [],
  );

/**
 * Reports that the serving revision is not the latest one. The latest revision's template changes are then released
 * along with the image.
 */
const checkLatestRevisionIsServing = (service: KubeObject, request: WorkloadRequest): readonly Finding[] => {
  const [servingName, latestCreatedName] = [servingRevision(service), latestCreated(service)];
  if (servingName === latestCreatedName) return [];
  const where = `${TITLE} ${request.namespace}/${request.deployment}`;
  const message = `${where} serves revision ${servingName}, but the new version is based on the template of ${latestCreatedName}. That revision's changes are released too.`;
  return [finding('knative-older-revision', where, message)];
};

const buildKnativeTarget = (
  service: KubeObject,
  request: WorkloadRequest,
  images: readonly ContainerImage[],
): UnroutedTarget => {
  const template = templateOf(service);
  return {
    rolloutId: request.rolloutId,
    namespace: request.namespace,
    deployment: request.deployment,
    canaryDeployment: nextRevision(service) ?? '',
    service: null,
    canaryService: null,
    relabel: {},
    images,
    template: null,
    companions: [],
    autoscaler: null,
    pair: null,
    succeeds: {
      workload: 'knative',
      title: TITLE,
      stable: servingRevision(service),
      before: toJson(template),
      released: toJson(withTemplateImages(template, images)),
    },
    annotations: request.annotations,
  };
};

const resolveKnativeTarget: Workload['resolve'] = (cache, request) => {
  const service = findKnativeService(cache, request);
  if (service === null) {
    const advice = `Check \`kubectl -n ${request.namespace} get ksvc\`. For a Deployment, omit the \`ksvc/\` prefix.`;
    return {
      target: null,
      findings: [createServiceFindingBuilder(request)('deployment-missing', 'does not exist', advice)],
    };
  }
  const healthProblems = checkKnativeServiceReleasable(service, request);
  if (healthProblems.length > 0) return { target: null, findings: healthProblems };
  const { images, findings } = assignImagesToKnativeContainers(service, request);
  if (findings.length > 0) return { target: null, findings };
  return {
    target: buildKnativeTarget(service, request, images),
    findings: checkLatestRevisionIsServing(service, request),
  };
};

/** True if the Knative Service's latest revision has the requested images, is ready and serves the traffic. */
const isRequestedVersionServing: Workload['isUnchanged'] = (cache, request) => {
  const service = findKnativeService(cache, request);
  if (service === null || !isTrue(conditionNow(service, 'Ready'))) return false;
  const [servingName, latestReadyName] = [servingRevision(service), latestReady(service)];
  if (servingName !== latestCreated(service) || servingName !== latestReadyName) return false;
  const { images, findings } = assignImagesToKnativeContainers(service, request);
  const containers = containersOf(fieldsOf(templateOf(service)['spec']));
  return findings.length === 0 && images.length > 0 && runsImages(containers, images);
};

const buildGuardedServicePatch = (
  service: KubeObject,
  target: Target,
  guard: Guard,
  operations: readonly Operation[],
): Requests => {
  const ref = knativeRef(target);
  return ok([
    jsonPatch(ref, [
      testOf('/metadata/uid', service.metadata.uid ?? ''),
      testOf('/metadata/generation', service.metadata.generation ?? 0),
      testOf(markPath(ref.kind, guard.holder), guard.holder.value),
      ...operations,
    ]),
  ]);
};

/**
 * Pins the traffic to the serving revision by name. With `latestRevision: true`, a new revision would get all traffic
 * as soon as it is ready.
 */
const planPinTrafficToStable = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const entries = trafficOf(service);
  if (entries === null) return problem(`${refText(knativeRef(target))}: spec.traffic cannot be parsed`);
  if (isPinned(service, target)) return ok([]);
  const tag = entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const { stable } = placesIn(entries, target, tag);
  const traffic = entries.map(
    (entry, index): Json =>
      index === stable ? pinned(entry, target.succeeds?.stable ?? '', entry.percent) : toJson(entry.fields),
  );
  return buildGuardedServicePatch(service, target, guard, [addAt('/spec/traffic', traffic)]);
};

const planTemplateReplacement = (service: KubeObject, target: Target, guard: Guard, template: Json): Requests =>
  buildGuardedServicePatch(service, target, guard, [
    testOf('/spec/template', toJson(templateOf(service))),
    addAt('/spec/template', template),
  ]);

const planCanaryRevision = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const where = refText(knativeRef(target));
  const currentTemplate = templateOf(service);
  if (isSameTemplate(currentTemplate, target.succeeds?.released)) return ok([]);
  // These checks apply only once the rollout has locked the Service. Before that, the write is a dry run, and a
  // different template is a webhook's rewrite of the released one.
  if (markOn(service, guard.holder) === guard.holder.value) {
    if (!isSameTemplate(currentTemplate, target.succeeds?.before))
      return problem(`the template of ${where} was changed outside this rollout`);
    if (!isPinned(service, target))
      return problem(
        `${where} would send all traffic to a new revision, because \`latestRevision: true\` was restored outside this rollout`,
      );
  }
  return planTemplateReplacement(service, target, guard, target.succeeds?.released ?? null);
};

/**
 * Restores the old template only if the Service still has the released one, so that a newer deployment by someone else
 * is kept.
 */
const planOldTemplateRestore = (service: KubeObject, target: Target, guard: Guard): Requests =>
  isSameTemplate(templateOf(service), target.succeeds?.released)
    ? planTemplateReplacement(service, target, guard, target.succeeds?.before ?? null)
    : ok([]);

/**
 * Plans the requests for a stage. Only the Knative Service is written, because Knative creates, scales and removes
 * everything else.
 */
const planKnativeStage = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return problem(`${refText(knativeRef(target))} does not exist.`);
  switch (stage.kind) {
    case 'pin':
      return planPinTrafficToStable(service, target, guard);
    case 'canary':
      return planCanaryRevision(service, target, guard);
    case 'withdraw':
      return planOldTemplateRestore(service, target, guard);
    default:
      return ok([]);
  }
};

/**
 * Hashes the Knative Service's template in order to detect outside changes. The released template hashes as the
 * original, because this rollout deployed it. The original is also assumed if the Service was not read.
 */
const hashStableTemplate = (cache: ObjectCache, target: Target): string => {
  const service = objectIn(cache, knativeRef(target));
  const currentTemplate = service === null ? null : templateOf(service);
  const isReleasedOrUnknown = currentTemplate === null || isSameTemplate(currentTemplate, target.succeeds?.released);
  return templateHash(isReleasedOrUnknown ? fieldsOf(target.succeeds?.before) : currentTemplate);
};

const describeRevisionProblem = (revision: KubeObject, pods: readonly KubeObject[]): string | null => {
  if (isTrue(conditionNow(revision, 'Ready'))) return null;
  const conditionFailure = complaintOf(revision, 'Ready');
  return worstPod(pods) ?? (conditionFailure === null ? null : plain(conditionFailure));
};

/**
 * Reports a revision as a single pod that is ready whenever the revision is. Knative decides the real pod count, which
 * may be zero.
 */
const readRevisionStatus = (cache: ObjectCache, target: Target, version: Arm): ArmStatus | null => {
  const revision = objectIn(cache, revisionRef(target, version));
  if (revision === null || cache.objects.get(refKey(knativeRef(target))) === null) return null;
  const isReady = isTrue(conditionNow(revision, 'Ready'));
  const pods = podsIn(cache, target, version);
  const werePodsRead = cache.lists.has(refKey(podsOf(cache, target, version)));
  const digests = items(fieldsOf(revision['status'])['containerStatuses']).map(({ imageDigest }) =>
    textOf(imageDigest),
  );
  const spec = fieldsOf(revision['spec']);
  return {
    uid: revision.metadata.uid ?? '',
    replicas: 1,
    ready: isReady ? 1 : 0,
    endpoints: null,
    rolledOut: isReady,
    template: version === 'stable' ? hashStableTemplate(cache, target) : templateHash({ spec }),
    images: containersOf(spec).map(({ name, image }) => ({ container: name, image })),
    imageIds: digests.filter((digest) => digest !== null && digest !== '').sort() as readonly string[],
    problem: describeRevisionProblem(revision, pods),
    lives: werePodsRead ? livesOf(pods) : null,
  };
};

const observeKnativeRevisions = (cache: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>> => ({
  stable: readRevisionStatus(cache, target, 'stable'),
  canary: readRevisionStatus(cache, target, 'canary'),
});

const getTrafficPinProgress = (service: KubeObject, target: Target): Progress =>
  isPinned(service, target) && isTrue(conditionNow(service, 'RoutesReady')) && isPinnedByStatus(service)
    ? DONE
    : pending(`Knative to pin traffic to revision ${target.succeeds?.stable}`);

/**
 * Condition reasons that mean a Knative revision will never become ready (pkg/apis/serving/v1/revision_lifecycle.go).
 */
const FATAL_REVISION_REASONS = new Set(['ContainerMissing', 'ProgressDeadlineExceeded']);

/**
 * Returns the name of the revision that Knative created for the released template. Returns null until Knative has
 * reconciled that template, which the reason `OutOfDate` indicates (MarkConfigurationNotReconciled in
 * pkg/apis/serving/v1/service_lifecycle.go).
 */
const findCreatedRevisionName = (service: KubeObject, target: Target): string | null => {
  const configurationsReady = conditionNow(service, 'ConfigurationsReady');
  const hasReleasedTemplate = isSameTemplate(templateOf(service), target.succeeds?.released);
  return hasReleasedTemplate && configurationsReady !== null && configurationsReady['reason'] !== 'OutOfDate'
    ? latestCreated(service)
    : null;
};

const getCanaryRevisionProgress = (cache: ObjectCache, service: KubeObject, target: Target): Progress => {
  const revision = objectIn(cache, revisionRef(target, 'canary'));
  const name = target.canaryDeployment;
  if (revision === null) {
    const createdName = findCreatedRevisionName(service, target);
    return createdName === null || createdName === name
      ? pending(`Knative to create revision ${name}`)
      : {
          kind: 'failed',
          code: 'canary-not-ready',
          reason: `Knative created revision ${createdName} instead of ${name}`,
        };
  }
  const readyCondition = conditionNow(revision, 'Ready');
  if (isTrue(readyCondition)) return DONE;
  const reason = describeRevisionProblem(revision, podsIn(cache, target, 'canary')) ?? 'it is starting';
  return readyCondition?.['status'] === 'False' && FATAL_REVISION_REASONS.has(textOf(readyCondition['reason']) ?? '')
    ? { kind: 'failed', code: 'canary-not-ready', reason: `Revision ${name} cannot start: ${reason}` }
    : pending(`revision ${name} to be ready: ${reason}`);
};

/**
 * The rollback waits until another revision is the latest ready one. Until then, `latestRevision: true` would route to
 * the rejected canary.
 */
const getTemplateRestoreProgress = (service: KubeObject, target: Target): Progress => {
  if (isSameTemplate(templateOf(service), target.succeeds?.released)) return pending('the old template to be restored');
  const [latestCreatedName, latestReadyName] = [latestCreated(service), latestReady(service)];
  const isReady = isTrue(conditionNow(service, 'ConfigurationsReady')) && latestCreatedName === latestReadyName;
  if (isReady && latestReadyName !== target.canaryDeployment) return DONE;
  const reason = complaintOf(service, 'ConfigurationsReady');
  return pending(`a revision of the old version to be ready${reason === null ? '' : `: ${plain(reason)}`}`);
};

const getKnativeStageProgress = (cache: ObjectCache, target: Target, stage: WorkloadStage): Progress => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return pending(`${refText(knativeRef(target))} to exist`);
  switch (stage.kind) {
    case 'pin':
      return getTrafficPinProgress(service, target);
    case 'canary':
      return getCanaryRevisionProgress(cache, service, target);
    case 'withdraw':
      return getTemplateRestoreProgress(service, target);
    default:
      return DONE;
  }
};

const KNATIVE_API_GROUP = 'serving.knative.dev';

const KNATIVE_PERMISSIONS: readonly Permission[] = [
  {
    group: KNATIVE_API_GROUP,
    resource: 'services',
    verbs: ['get', 'patch'],
    why: 'deploy the new version, and restore the old one',
  },
  {
    group: KNATIVE_API_GROUP,
    resource: 'revisions',
    verbs: ['get', 'list'],
    // Without `watch`, a crashed canary is noticed up to five seconds later.
    optional: ['watch'],
    why: 'check that a revision is ready',
  },
  {
    group: '',
    resource: 'pods',
    verbs: ['list', 'create'],
    why: 'explain why pods are not ready, and dry-run a canary pod',
  },
];

/** Fields of a Knative revision's spec that a pod spec does not have (pkg/apis/serving/v1/revision_types.go). */
const REVISION_ONLY_FIELDS = new Set([
  'containerConcurrency',
  'timeoutSeconds',
  'responseStartTimeoutSeconds',
  'idleTimeoutSeconds',
]);

/** A pod's name is also its hostname, which is limited to 63 characters. */
const MAX_POD_NAME_LENGTH = 63;

const buildSamplePodRequest = ({ namespace, canaryDeployment, succeeds }: Target): Request => {
  const { metadata, spec } = fieldsOf(succeeds?.released);
  const ref = objectRef(POD, namespace, fitName(`${canaryDeployment}-sample`, MAX_POD_NAME_LENGTH));
  const { labels, annotations } = fieldsOf(metadata);
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { name: ref.name, namespace, labels: texts(labels), annotations: texts(annotations) },
      spec: toJson(without(fieldsOf(spec), REVISION_ONLY_FIELDS)),
    },
  };
};

/**
 * The workload adapter for Knative Services. A new template creates the canary revision, `spec.traffic` splits requests
 * between revisions, and the canary becomes the next stable. All its methods are pure.
 */
export const knativeWorkload: Workload = {
  name: 'knative',
  permissions: KNATIVE_PERMISSIONS,
  discoveryReads: listKnativeDiscoveryReads,
  sameNameWorkloads: () => [],
  offer: () => ({ write: null, findings: [] }),
  services: () => [],
  resolve: resolveKnativeTarget,
  isUnchanged: isRequestedVersionServing,
  reads,
  plan: planKnativeStage,
  samplePod: (_cache, target) => buildSamplePodRequest(target),
  // Peak capacity cannot be predicted, because Knative scales each revision with its traffic.
  peak: () => null,
  progress: getKnativeStageProgress,
  observe: observeKnativeRevisions,
  podsExpression,
  podsOf,
  isAsleep,
  stable: (namespace, deployment) => knativeRef({ namespace, deployment }),
  canary: (target) => revisionRef(target, 'canary'),
  marked: (target) => [knativeRef(target)],
  pods: podsIn,
};
