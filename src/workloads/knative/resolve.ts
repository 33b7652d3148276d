import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { isTrue } from '../../kube/objects/conditions.ts';
import { conditionNow, KNATIVE, latestCreated, latestReady, REVISION, templateOf } from '../../kube/objects/knative.ts';
import {
  type KubeObject,
  listRef,
  type ObjectCache,
  objectIn,
  objectRef,
  type ReadRef,
} from '../../kube/objects/objects.ts';
import { runsImages } from '../../kube/objects/pair.ts';
import type { Workload, WorkloadRequest } from '../../ports/workload.ts';
import type { ContainerImage, UnroutedTarget } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { containersOf, texts, toJson } from '../deployment/read/shape.ts';
import { podSpecWithImages } from '../deployment/read/template.ts';
import { chooseImages } from '../deployment/version/images.ts';
import { complaintOf, SERVICE_LABEL, servingRevision } from './read.ts';

export const TITLE = 'Knative Service';

export const discoveryReads = ({ namespace, deployment }: WorkloadRequest): readonly ReadRef[] => [
  objectRef(KNATIVE, namespace, deployment),
  listRef(REVISION, namespace, `${SERVICE_LABEL}=${deployment}`),
];

const serviceIn = (cache: ObjectCache, { namespace, deployment }: WorkloadRequest): KubeObject | null =>
  objectIn(cache, objectRef(KNATIVE, namespace, deployment));

const refusalOf =
  ({ namespace, deployment }: WorkloadRequest) =>
  (rule: RuleId, text: string, advice: string): Finding => {
    const where = `${TITLE} ${namespace}/${deployment}`;
    return finding(rule, where, `${where} ${text}.`, advice);
  };

/**
 * What Knative will call the next revision: the Service's name and a number that each new template raises by one
 * (pkg/reconciler/configuration/resources/revision.go). null: the last one is called otherwise.
 */
export const nextRevision = (service: KubeObject): string | null => {
  const { name } = service.metadata;
  const last = latestCreated(service);
  const number = last.startsWith(`${name}-`) ? last.slice(name.length + 1) : '';
  return /^\d{5,10}$/.test(number) ? `${name}-${String(Number(number) + 1).padStart(5, '0')}` : null;
};

/** So that `NAME-00001-deployment` is no longer than a name may be: a longer one is cut, and gets a hash. */
const NAME_LIMIT = 46;

const healthFindings = (service: KubeObject, request: WorkloadRequest): readonly Finding[] => {
  const refuse = refusalOf(request);
  const { name, deletionTimestamp } = service.metadata;
  if (deletionTimestamp !== undefined)
    return [refuse('stable-terminating', 'is being deleted', 'Create it again first.')];
  if (!isTrue(conditionNow(service, 'Ready'))) {
    const why = complaintOf(service, 'Ready');
    const text = `is not ready${why === null ? '' : ` (${why})`}`;
    return [refuse('stable-not-ready', text, 'Wait until it is, or repair it first.')];
  }
  if (textOf(fieldsOf(templateOf(service)['metadata'])['name']) !== null)
    return [
      refuse(
        'knative-revision-name',
        'names its revisions itself (spec.template.metadata.name), and a new one would need another name',
        'Remove that name: Knative then counts them.',
      ),
    ];
  if (name.length > NAME_LIMIT || nextRevision(service) === null)
    return [
      refuse(
        'knative-revision-name',
        `has the latest revision ${latestCreated(service) || 'none'}, by which the name of the next one cannot be told`,
        `Its name may have ${NAME_LIMIT} characters, and its revisions are to be named by Knative: deploy once without a name for them.`,
      ),
    ];
  return [];
};

/** What `kn` wrote the image into, to know what its user asked for (knative/client, pkg/serving/config_changes.go). */
const USER_IMAGE = 'client.knative.dev/user-image';

const withImages = (template: Fields, images: readonly ContainerImage[]): Fields => {
  const metadata = fieldsOf(template['metadata']);
  const annotations = texts(metadata['annotations']);
  const [first] = images;
  const isNoted = first !== undefined && annotations[USER_IMAGE] !== undefined;
  return {
    ...template,
    ...(isNoted ? { metadata: { ...metadata, annotations: { ...annotations, [USER_IMAGE]: first.image } } } : {}),
    spec: podSpecWithImages(fieldsOf(template['spec']), images),
  };
};

const choiceOf = (service: KubeObject, { version }: WorkloadRequest) =>
  chooseImages(
    {
      name: service.metadata.name,
      containers: containersOf(fieldsOf(templateOf(service)['spec'])),
      title: TITLE,
    },
    version.kind === 'images' ? version.images : [],
  );

/** The revision that serves is not the last one that was deployed: what that changed is released with the image. */
const olderFindings = (service: KubeObject, request: WorkloadRequest): readonly Finding[] => {
  const [serving, created] = [servingRevision(service), latestCreated(service)];
  if (serving === created) return [];
  const where = `${TITLE} ${request.namespace}/${request.deployment}`;
  const message = `${where} serves by ${serving}, and the new version begins from the template of ${created}: what that changed is released too.`;
  return [finding('knative-older-revision', where, message)];
};

const targetOf = (service: KubeObject, request: WorkloadRequest, images: readonly ContainerImage[]): UnroutedTarget => {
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
      released: toJson(withImages(template, images)),
    },
    annotations: request.annotations,
  };
};

export const resolve: Workload['resolve'] = (cache, request) => {
  const service = serviceIn(cache, request);
  if (service === null) {
    const advice = `See \`kubectl -n ${request.namespace} get ksvc\`. A Deployment is named without \`ksvc/\`.`;
    return { target: null, findings: [refusalOf(request)('deployment-missing', 'does not exist', advice)] };
  }
  const health = healthFindings(service, request);
  if (health.length > 0) return { target: null, findings: health };
  const { images, findings } = choiceOf(service, request);
  if (findings.length > 0) return { target: null, findings };
  return { target: targetOf(service, request, images), findings: olderFindings(service, request) };
};

/** Its latest revision has these images, is ready, and has the traffic. */
export const isUnchanged: Workload['isUnchanged'] = (cache, request) => {
  const service = serviceIn(cache, request);
  if (service === null || !isTrue(conditionNow(service, 'Ready'))) return false;
  const [serving, ready] = [servingRevision(service), latestReady(service)];
  if (serving !== latestCreated(service) || serving !== ready) return false;
  const { images, findings } = choiceOf(service, request);
  const containers = containersOf(fieldsOf(templateOf(service)['spec']));
  return findings.length === 0 && images.length > 0 && runsImages(containers, images);
};
