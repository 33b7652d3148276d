import { type Finding, type FindingDetails, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import { isConditionTrue } from '../../../base/kube/conditions.ts';
import { listPodSpecContainers } from '../../../base/kube/deployment.ts';
import {
  findConditionOfCurrentGeneration,
  getKnativeTemplate,
  getLatestCreatedRevision,
  getLatestReadyRevision,
  KNATIVE_REVISION_KIND,
  KNATIVE_SERVICE_KIND,
} from '../../../base/kube/knative.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { containersRunImages } from '../../../base/kube/pair.ts';
import { withContainerImages } from '../../../base/kube/pod-template.ts';
import { createListRef, createObjectRef, type ReadRef } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { UnroutedTarget } from '../../../base/model/target.ts';
import type { Workload, WorkloadRequest } from '../../../base/ports/workload.ts';
import { asRecord, asString, toJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { assignImagesToContainers, tryAssignImages } from '../deployment/version/images.ts';
import { describeFailedCondition, findServingRevisionName, KNATIVE_SERVICE_LABEL } from './read.ts';

export const KNATIVE_SERVICE_TITLE = 'Knative Service';

export const listKnativePreflightReads = ({ namespace, deployment }: WorkloadRequest): readonly ReadRef[] => [
  createObjectRef(KNATIVE_SERVICE_KIND, namespace, deployment),
  createListRef(KNATIVE_REVISION_KIND, namespace, `${KNATIVE_SERVICE_LABEL}=${deployment}`),
];

const findKnativeService = (cache: ObjectCache, { namespace, deployment }: WorkloadRequest): KubeObject | null =>
  cache.get(createObjectRef(KNATIVE_SERVICE_KIND, namespace, deployment));

const aboutService = ({ namespace, deployment }: WorkloadRequest, text: string): FindingDetails => {
  const where = `${KNATIVE_SERVICE_TITLE} ${namespace}/${deployment}`;
  return { where, message: `${where} ${text}.` };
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

/**
 * The longest Knative Service name for which `NAME-00001-deployment` fits in 63 characters. Knative truncates a longer
 * name and adds a hash.
 */
const MAX_SERVICE_NAME_LENGTH = 46;

const checkKnativeServiceReleasable = (service: KubeObject, request: WorkloadRequest, report: ReportFinding): void => {
  const { name, deletionTimestamp } = service.metadata;
  if (deletionTimestamp !== undefined) {
    report('stable-terminating', { ...aboutService(request, 'is being deleted'), advice: 'Recreate it first.' });
  } else if (!isConditionTrue(findConditionOfCurrentGeneration(service, 'Ready'))) {
    const reason = describeFailedCondition(service, 'Ready');
    const text = `is not ready${reason === null ? '' : ` (${reason})`}`;
    report('stable-not-ready', { ...aboutService(request, text), advice: 'Wait until it is ready, or fix it first.' });
  } else if (asString(asRecord(getKnativeTemplate(service)['metadata'])['name']) !== null) {
    const text = 'sets its own revision name (spec.template.metadata.name), which a new revision cannot reuse';
    const advice = 'Remove that field, so that Knative generates revision names.';
    report('knative-revision-name', { ...aboutService(request, text), advice });
  } else if (name.length > MAX_SERVICE_NAME_LENGTH || predictNextRevisionName(service) === null) {
    const text = `has the latest revision ${getLatestCreatedRevision(service) || 'none'}, from which the next revision's name cannot be derived`;
    const advice = `Keep the Service name within ${MAX_SERVICE_NAME_LENGTH} characters, and deploy once without a revision name so that Knative generates it.`;
    report('knative-revision-name', { ...aboutService(request, text), advice });
  }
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

const toContainerOwner = (service: KubeObject) => ({
  name: service.metadata.name,
  containers: listPodSpecContainers(asRecord(getKnativeTemplate(service)['spec'])),
  title: KNATIVE_SERVICE_TITLE,
});

const listRequestedImages = ({ newVersion }: WorkloadRequest) =>
  newVersion.kind === 'images' ? newVersion.images : [];

/**
 * Reports that the serving revision is not the latest one. The latest revision's template changes are then released
 * along with the image.
 */
const checkLatestRevisionIsServing = (service: KubeObject, request: WorkloadRequest, report: ReportFinding): void => {
  const [servingName, latestCreatedName] = [findServingRevisionName(service), getLatestCreatedRevision(service)];
  if (servingName === latestCreatedName) return;
  const text = `serves revision ${servingName}, but the new version is based on the template of ${latestCreatedName}. That revision's changes are released too`;
  report('knative-older-revision', aboutService(request, text));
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
    labelOverrides: {},
    images,
    template: null,
    copiedResources: [],
    autoscaler: null,
    existingCanary: null,
    revisions: {
      workloadAdapter: 'knative',
      title: KNATIVE_SERVICE_TITLE,
      stable: findServingRevisionName(service),
      previousVersion: toJson(template),
      newVersion: toJson(withTemplateImages(template, images)),
    },
    annotations: request.annotations,
  };
};

export const resolveKnativeTarget: Workload['resolve'] = (cache, request) => {
  const findings: Finding[] = [];
  const report = reportTo(findings);
  const service = findKnativeService(cache, request);
  if (service === null) {
    const advice = `Check \`kubectl -n ${request.namespace} get ksvc\`. For a Deployment, omit the \`ksvc/\` prefix.`;
    report('deployment-missing', { ...aboutService(request, 'does not exist'), advice });
    return { target: null, findings };
  }
  checkKnativeServiceReleasable(service, request, report);
  if (findings.length > 0) return { target: null, findings };
  const images = assignImagesToContainers(toContainerOwner(service), listRequestedImages(request), report);
  if (findings.length > 0) return { target: null, findings };
  checkLatestRevisionIsServing(service, request, report);
  return { target: buildKnativeTarget(service, request, images), findings };
};

/** True if the Knative Service's latest revision has the requested images, is ready and serves the traffic. */
export const isRequestedVersionServing: Workload['isUnchanged'] = (cache, request) => {
  const service = findKnativeService(cache, request);
  if (service === null || !isConditionTrue(findConditionOfCurrentGeneration(service, 'Ready'))) return false;
  const [servingName, latestReadyName] = [findServingRevisionName(service), getLatestReadyRevision(service)];
  if (servingName !== getLatestCreatedRevision(service) || servingName !== latestReadyName) return false;
  const owner = toContainerOwner(service);
  const images = tryAssignImages(owner, listRequestedImages(request));
  return images !== null && containersRunImages(owner.containers, images);
};
