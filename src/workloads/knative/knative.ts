import type { RuleId } from '../../findings/catalog/index.ts';
import { createFinding, type Finding } from '../../findings/finding.ts';
import { isConditionTrue } from '../../kube/objects/conditions.ts';
import {
  buildFencingTokenPath,
  type FencingGuard,
  readFencingToken,
  truncateNameWithHash,
} from '../../kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
  type PatchOperation,
} from '../../kube/objects/json-patch.ts';
import {
  buildKnativeServiceRef,
  findTrafficEntryIndexes,
  findUpToDateCondition,
  getKnativeTemplate,
  getLatestCreatedRevision,
  getLatestReadyRevision,
  isSameKnativeTemplate,
  KNATIVE_REVISION_KIND,
  KNATIVE_SERVICE_KIND,
  pinEntryToRevision,
  readKnativeTraffic,
} from '../../kube/objects/knative.ts';
import {
  createListRef,
  createObjectRef,
  formatObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  type Permission,
  POD,
  type ReadRef,
  toCacheKey,
  type WriteRequest,
} from '../../kube/objects/objects.ts';
import { containersRunImages } from '../../kube/objects/pair.ts';
import type { ContainerImage, Target, UnroutedTarget } from '../../model/plan.ts';
import type { StageProgress, VersionStatus, WorkloadStage } from '../../model/rollout.ts';
import type { Workload, WorkloadRequest } from '../../ports/workload.ts';
import { asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import { type Json, ok, problem, type VersionRole } from '../../util/units.ts';
import { describeWorstPodProblem } from '../deployment/read/pod-problem.ts';
import { buildRestartFingerprintsByPod } from '../deployment/read/restarts.ts';
import {
  asRecordArray,
  asStringMap,
  listPodSpecContainers,
  omitKeys,
  toJson,
  toSanitizedLine,
} from '../deployment/read/shape.ts';
import { hashPodTemplate, withContainerImages } from '../deployment/read/template.ts';
import { assignImagesToContainers } from '../deployment/version/images.ts';
import { createPendingProgress, type PlannedRequests, PROGRESS_DONE } from '../requests.ts';
import {
  buildRevisionPodListRef,
  buildRevisionPodsRegexes,
  describeFailedCondition,
  findServingRevisionName,
  getRevisionRef,
  isRevisionScaledToZero,
  isTrafficPinnedInSpec,
  isTrafficPinnedInStatus,
  KNATIVE_SERVICE_LABEL,
  listKnativeReads,
  listRevisionPods,
} from './read.ts';

export const KNATIVE_SERVICE_TITLE = 'Knative Service';

const listKnativeDiscoveryReads = ({ namespace, deployment }: WorkloadRequest): readonly ReadRef[] => [
  createObjectRef(KNATIVE_SERVICE_KIND, namespace, deployment),
  createListRef(KNATIVE_REVISION_KIND, namespace, `${KNATIVE_SERVICE_LABEL}=${deployment}`),
];

const findKnativeService = (cache: ObjectCache, { namespace, deployment }: WorkloadRequest): KubeObject | null =>
  getCachedObject(cache, createObjectRef(KNATIVE_SERVICE_KIND, namespace, deployment));

const createServiceFindingBuilder =
  ({ namespace, deployment }: WorkloadRequest) =>
  (rule: RuleId, text: string, advice: string): Finding => {
    const where = `${KNATIVE_SERVICE_TITLE} ${namespace}/${deployment}`;
    return createFinding(rule, where, `${where} ${text}.`, advice);
  };

/**
 * Predicts the name of the next Knative revision: the Service's name plus a number that each new template raises by one
 * (pkg/reconciler/configuration/resources/revision.go). Returns null if the latest revision's name does not follow this
 * pattern.
 */
export const predictNextRevisionName = (service: KubeObject): string | null => {
  const { name } = service.metadata;
  const latestRevision = getLatestCreatedRevision(service);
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
  if (!isConditionTrue(findUpToDateCondition(service, 'Ready'))) {
    const reason = describeFailedCondition(service, 'Ready');
    const text = `is not ready${reason === null ? '' : ` (${reason})`}`;
    return [buildFinding('stable-not-ready', text, 'Wait until it is ready, or fix it first.')];
  }
  if (asString(asRecord(getKnativeTemplate(service)['metadata'])['name']) !== null)
    return [
      buildFinding(
        'knative-revision-name',
        'sets its own revision name (spec.template.metadata.name), which a new revision cannot reuse',
        'Remove that field, so that Knative generates revision names.',
      ),
    ];
  if (name.length > MAX_SERVICE_NAME_LENGTH || predictNextRevisionName(service) === null)
    return [
      buildFinding(
        'knative-revision-name',
        `has the latest revision ${getLatestCreatedRevision(service) || 'none'}, from which the next revision's name cannot be derived`,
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

const withTemplateImages = (template: UnknownRecord, images: readonly ContainerImage[]): UnknownRecord => {
  const metadata = asRecord(template['metadata']);
  const annotations = asStringMap(metadata['annotations']);
  const [firstImage] = images;
  const hasUserImageAnnotation = firstImage !== undefined && annotations[USER_IMAGE_ANNOTATION] !== undefined;
  return {
    ...template,
    ...(hasUserImageAnnotation
      ? { metadata: { ...metadata, annotations: { ...annotations, [USER_IMAGE_ANNOTATION]: firstImage.image } } }
      : {}),
    spec: withContainerImages(asRecord(template['spec']), images),
  };
};

const assignImagesToKnativeContainers = (service: KubeObject, { version }: WorkloadRequest) =>
  assignImagesToContainers(
    {
      name: service.metadata.name,
      containers: listPodSpecContainers(asRecord(getKnativeTemplate(service)['spec'])),
      title: KNATIVE_SERVICE_TITLE,
    },
    version.kind === 'images' ? version.images : [],
  );

/**
 * Reports that the serving revision is not the latest one. The latest revision's template changes are then released
 * along with the image.
 */
const checkLatestRevisionIsServing = (service: KubeObject, request: WorkloadRequest): readonly Finding[] => {
  const [servingName, latestCreatedName] = [findServingRevisionName(service), getLatestCreatedRevision(service)];
  if (servingName === latestCreatedName) return [];
  const where = `${KNATIVE_SERVICE_TITLE} ${request.namespace}/${request.deployment}`;
  const message = `${where} serves revision ${servingName}, but the new version is based on the template of ${latestCreatedName}. That revision's changes are released too.`;
  return [createFinding('knative-older-revision', where, message)];
};

const buildKnativeTarget = (
  service: KubeObject,
  request: WorkloadRequest,
  images: readonly ContainerImage[],
): UnroutedTarget => {
  const template = getKnativeTemplate(service);
  return {
    rolloutId: request.rolloutId,
    namespace: request.namespace,
    deployment: request.deployment,
    canaryDeployment: predictNextRevisionName(service) ?? '',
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
      title: KNATIVE_SERVICE_TITLE,
      stable: findServingRevisionName(service),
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
  if (service === null || !isConditionTrue(findUpToDateCondition(service, 'Ready'))) return false;
  const [servingName, latestReadyName] = [findServingRevisionName(service), getLatestReadyRevision(service)];
  if (servingName !== getLatestCreatedRevision(service) || servingName !== latestReadyName) return false;
  const { images, findings } = assignImagesToKnativeContainers(service, request);
  const containers = listPodSpecContainers(asRecord(getKnativeTemplate(service)['spec']));
  return findings.length === 0 && images.length > 0 && containersRunImages(containers, images);
};

const buildGuardedServicePatch = (
  service: KubeObject,
  target: Target,
  guard: FencingGuard,
  operations: readonly PatchOperation[],
): PlannedRequests => {
  const ref = buildKnativeServiceRef(target);
  return ok([
    buildJsonPatchRequest(ref, [
      buildTestOperation('/metadata/uid', service.metadata.uid ?? ''),
      buildTestOperation('/metadata/generation', service.metadata.generation ?? 0),
      buildTestOperation(buildFencingTokenPath(ref.kind, guard.holder), guard.holder.value),
      ...operations,
    ]),
  ]);
};

/**
 * Pins the traffic to the serving revision by name. With `latestRevision: true`, a new revision would get all traffic
 * as soon as it is ready.
 */
const planPinTrafficToStable = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests => {
  const entries = readKnativeTraffic(service);
  if (entries === null)
    return problem(`${formatObjectRef(buildKnativeServiceRef(target))}: spec.traffic cannot be parsed`);
  if (isTrafficPinnedInSpec(service, target)) return ok([]);
  const tag = entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const { stable } = findTrafficEntryIndexes(entries, target, tag);
  const traffic = entries.map(
    (entry, index): Json =>
      index === stable ? pinEntryToRevision(entry, target.succeeds?.stable ?? '', entry.percent) : toJson(entry.fields),
  );
  return buildGuardedServicePatch(service, target, guard, [buildAddOperation('/spec/traffic', traffic)]);
};

const planTemplateReplacement = (
  service: KubeObject,
  target: Target,
  guard: FencingGuard,
  template: Json,
): PlannedRequests =>
  buildGuardedServicePatch(service, target, guard, [
    buildTestOperation('/spec/template', toJson(getKnativeTemplate(service))),
    buildAddOperation('/spec/template', template),
  ]);

const planCanaryRevision = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests => {
  const where = formatObjectRef(buildKnativeServiceRef(target));
  const currentTemplate = getKnativeTemplate(service);
  if (isSameKnativeTemplate(currentTemplate, target.succeeds?.released)) return ok([]);
  // These checks apply only once the rollout has locked the Service. Before that, the write is a dry run, and a
  // different template is a webhook's rewrite of the released one.
  if (readFencingToken(service, guard.holder) === guard.holder.value) {
    if (!isSameKnativeTemplate(currentTemplate, target.succeeds?.before))
      return problem(`the template of ${where} was changed outside this rollout`);
    if (!isTrafficPinnedInSpec(service, target))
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
const planOldTemplateRestore = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests =>
  isSameKnativeTemplate(getKnativeTemplate(service), target.succeeds?.released)
    ? planTemplateReplacement(service, target, guard, target.succeeds?.before ?? null)
    : ok([]);

/**
 * Plans the requests for a stage. Only the Knative Service is written, because Knative creates, scales and removes
 * everything else.
 */
const planKnativeStage = (
  cache: ObjectCache,
  target: Target,
  stage: WorkloadStage,
  guard: FencingGuard,
): PlannedRequests => {
  const service = getCachedObject(cache, buildKnativeServiceRef(target));
  if (service === null) return problem(`${formatObjectRef(buildKnativeServiceRef(target))} does not exist.`);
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
  const service = getCachedObject(cache, buildKnativeServiceRef(target));
  const currentTemplate = service === null ? null : getKnativeTemplate(service);
  const isReleasedOrUnknown =
    currentTemplate === null || isSameKnativeTemplate(currentTemplate, target.succeeds?.released);
  return hashPodTemplate(isReleasedOrUnknown ? asRecord(target.succeeds?.before) : currentTemplate);
};

const describeRevisionProblem = (revision: KubeObject, pods: readonly KubeObject[]): string | null => {
  if (isConditionTrue(findUpToDateCondition(revision, 'Ready'))) return null;
  const conditionFailure = describeFailedCondition(revision, 'Ready');
  return describeWorstPodProblem(pods) ?? (conditionFailure === null ? null : toSanitizedLine(conditionFailure));
};

/**
 * Reports a revision as a single pod that is ready whenever the revision is. Knative decides the real pod count, which
 * may be zero.
 */
const readRevisionStatus = (cache: ObjectCache, target: Target, version: VersionRole): VersionStatus | null => {
  const revision = getCachedObject(cache, getRevisionRef(target, version));
  if (revision === null || cache.objects.get(toCacheKey(buildKnativeServiceRef(target))) === null) return null;
  const isReady = isConditionTrue(findUpToDateCondition(revision, 'Ready'));
  const pods = listRevisionPods(cache, target, version);
  const werePodsRead = cache.lists.has(toCacheKey(buildRevisionPodListRef(cache, target, version)));
  const digests = asRecordArray(asRecord(revision['status'])['containerStatuses']).map(({ imageDigest }) =>
    asString(imageDigest),
  );
  const spec = asRecord(revision['spec']);
  return {
    uid: revision.metadata.uid ?? '',
    replicas: 1,
    ready: isReady ? 1 : 0,
    endpoints: null,
    rolledOut: isReady,
    template: version === 'stable' ? hashStableTemplate(cache, target) : hashPodTemplate({ spec }),
    images: listPodSpecContainers(spec).map(({ name, image }) => ({ container: name, image })),
    imageIds: digests.filter((digest) => digest !== null && digest !== '').sort() as readonly string[],
    problem: describeRevisionProblem(revision, pods),
    lives: werePodsRead ? buildRestartFingerprintsByPod(pods) : null,
  };
};

const observeKnativeRevisions = (
  cache: ObjectCache,
  target: Target,
): Readonly<Record<VersionRole, VersionStatus | null>> => ({
  stable: readRevisionStatus(cache, target, 'stable'),
  canary: readRevisionStatus(cache, target, 'canary'),
});

const getTrafficPinProgress = (service: KubeObject, target: Target): StageProgress =>
  isTrafficPinnedInSpec(service, target) &&
  isConditionTrue(findUpToDateCondition(service, 'RoutesReady')) &&
  isTrafficPinnedInStatus(service)
    ? PROGRESS_DONE
    : createPendingProgress(`Knative to pin traffic to revision ${target.succeeds?.stable}`);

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
  const configurationsReady = findUpToDateCondition(service, 'ConfigurationsReady');
  const hasReleasedTemplate = isSameKnativeTemplate(getKnativeTemplate(service), target.succeeds?.released);
  return hasReleasedTemplate && configurationsReady !== null && configurationsReady['reason'] !== 'OutOfDate'
    ? getLatestCreatedRevision(service)
    : null;
};

const getCanaryRevisionProgress = (cache: ObjectCache, service: KubeObject, target: Target): StageProgress => {
  const revision = getCachedObject(cache, getRevisionRef(target, 'canary'));
  const name = target.canaryDeployment;
  if (revision === null) {
    const createdName = findCreatedRevisionName(service, target);
    return createdName === null || createdName === name
      ? createPendingProgress(`Knative to create revision ${name}`)
      : {
          kind: 'failed',
          code: 'canary-not-ready',
          reason: `Knative created revision ${createdName} instead of ${name}`,
        };
  }
  const readyCondition = findUpToDateCondition(revision, 'Ready');
  if (isConditionTrue(readyCondition)) return PROGRESS_DONE;
  const reason = describeRevisionProblem(revision, listRevisionPods(cache, target, 'canary')) ?? 'it is starting';
  return readyCondition?.['status'] === 'False' && FATAL_REVISION_REASONS.has(asString(readyCondition['reason']) ?? '')
    ? { kind: 'failed', code: 'canary-not-ready', reason: `Revision ${name} cannot start: ${reason}` }
    : createPendingProgress(`revision ${name} to be ready: ${reason}`);
};

/**
 * The rollback waits until another revision is the latest ready one. Until then, `latestRevision: true` would route to
 * the rejected canary.
 */
const getTemplateRestoreProgress = (service: KubeObject, target: Target): StageProgress => {
  if (isSameKnativeTemplate(getKnativeTemplate(service), target.succeeds?.released))
    return createPendingProgress('the old template to be restored');
  const [latestCreatedName, latestReadyName] = [getLatestCreatedRevision(service), getLatestReadyRevision(service)];
  const isReady =
    isConditionTrue(findUpToDateCondition(service, 'ConfigurationsReady')) && latestCreatedName === latestReadyName;
  if (isReady && latestReadyName !== target.canaryDeployment) return PROGRESS_DONE;
  const reason = describeFailedCondition(service, 'ConfigurationsReady');
  return createPendingProgress(
    `a revision of the old version to be ready${reason === null ? '' : `: ${toSanitizedLine(reason)}`}`,
  );
};

const getKnativeStageProgress = (cache: ObjectCache, target: Target, stage: WorkloadStage): StageProgress => {
  const service = getCachedObject(cache, buildKnativeServiceRef(target));
  if (service === null) return createPendingProgress(`${formatObjectRef(buildKnativeServiceRef(target))} to exist`);
  switch (stage.kind) {
    case 'pin':
      return getTrafficPinProgress(service, target);
    case 'canary':
      return getCanaryRevisionProgress(cache, service, target);
    case 'withdraw':
      return getTemplateRestoreProgress(service, target);
    default:
      return PROGRESS_DONE;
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

const buildSamplePodRequest = ({ namespace, canaryDeployment, succeeds }: Target): WriteRequest => {
  const { metadata, spec } = asRecord(succeeds?.released);
  const ref = createObjectRef(POD, namespace, truncateNameWithHash(`${canaryDeployment}-sample`, MAX_POD_NAME_LENGTH));
  const { labels, annotations } = asRecord(metadata);
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { name: ref.name, namespace, labels: asStringMap(labels), annotations: asStringMap(annotations) },
      spec: toJson(omitKeys(asRecord(spec), REVISION_ONLY_FIELDS)),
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
  reads: listKnativeReads,
  plan: planKnativeStage,
  samplePod: (_cache, target) => buildSamplePodRequest(target),
  // Peak capacity cannot be predicted, because Knative scales each revision with its traffic.
  peak: () => null,
  progress: getKnativeStageProgress,
  observe: observeKnativeRevisions,
  podsExpression: buildRevisionPodsRegexes,
  podsOf: buildRevisionPodListRef,
  isAsleep: isRevisionScaledToZero,
  stable: (namespace, deployment) => buildKnativeServiceRef({ namespace, deployment }),
  canary: (target) => getRevisionRef(target, 'canary'),
  marked: (target) => [buildKnativeServiceRef(target)],
  pods: listRevisionPods,
};
