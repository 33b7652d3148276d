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

const discoveryReads = ({ namespace, deployment }: WorkloadRequest): readonly ReadRef[] => [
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
  if (deletionTimestamp !== undefined) return [refuse('stable-terminating', 'is being deleted', 'Recreate it first.')];
  if (!isTrue(conditionNow(service, 'Ready'))) {
    const why = complaintOf(service, 'Ready');
    const text = `is not ready${why === null ? '' : ` (${why})`}`;
    return [refuse('stable-not-ready', text, 'Wait until it is ready, or fix it first.')];
  }
  if (textOf(fieldsOf(templateOf(service)['metadata'])['name']) !== null)
    return [
      refuse(
        'knative-revision-name',
        'sets its own revision name (spec.template.metadata.name), which a new revision cannot reuse',
        'Remove that field, so that Knative generates revision names.',
      ),
    ];
  if (name.length > NAME_LIMIT || nextRevision(service) === null)
    return [
      refuse(
        'knative-revision-name',
        `has the latest revision ${latestCreated(service) || 'none'}, from which the next revision's name cannot be derived`,
        `Keep the Service name within ${NAME_LIMIT} characters, and deploy once without a revision name so that Knative generates it.`,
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
  const message = `${where} serves revision ${serving}, but the new version is based on the template of ${created}. That revision's changes are released too.`;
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

const resolve: Workload['resolve'] = (cache, request) => {
  const service = serviceIn(cache, request);
  if (service === null) {
    const advice = `Check \`kubectl -n ${request.namespace} get ksvc\`. For a Deployment, omit the \`ksvc/\` prefix.`;
    return { target: null, findings: [refusalOf(request)('deployment-missing', 'does not exist', advice)] };
  }
  const health = healthFindings(service, request);
  if (health.length > 0) return { target: null, findings: health };
  const { images, findings } = choiceOf(service, request);
  if (findings.length > 0) return { target: null, findings };
  return { target: targetOf(service, request, images), findings: olderFindings(service, request) };
};

/** Its latest revision has these images, is ready, and has the traffic. */
const isUnchanged: Workload['isUnchanged'] = (cache, request) => {
  const service = serviceIn(cache, request);
  if (service === null || !isTrue(conditionNow(service, 'Ready'))) return false;
  const [serving, ready] = [servingRevision(service), latestReady(service)];
  if (serving !== latestCreated(service) || serving !== ready) return false;
  const { images, findings } = choiceOf(service, request);
  const containers = containersOf(fieldsOf(templateOf(service)['spec']));
  return findings.length === 0 && images.length > 0 && runsImages(containers, images);
};

const patch = (service: KubeObject, target: Target, guard: Guard, operations: readonly Operation[]): Requests => {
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

/** Names the revision that has the traffic: `latestRevision: true` gives a new one everything as soon as it is ready. */
const planPin = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const entries = trafficOf(service);
  if (entries === null) return problem(`${refText(knativeRef(target))}: spec.traffic cannot be parsed`);
  if (isPinned(service, target)) return ok([]);
  const tag = entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const { stable } = placesIn(entries, target, tag);
  const list = entries.map(
    (entry, index): Json =>
      index === stable ? pinned(entry, target.succeeds?.stable ?? '', entry.percent) : toJson(entry.fields),
  );
  return patch(service, target, guard, [addAt('/spec/traffic', list)]);
};

const replace = (service: KubeObject, target: Target, guard: Guard, template: Json): Requests =>
  patch(service, target, guard, [
    testOf('/spec/template', toJson(templateOf(service))),
    addAt('/spec/template', template),
  ]);

const planCanary = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const where = refText(knativeRef(target));
  const now = templateOf(service);
  if (isSameTemplate(now, target.succeeds?.released)) return ok([]);
  // Before the rollout locks the Service, this is only a dry run, so a different template is a webhook's rewrite of
  // ours.
  if (markOn(service, guard.holder) === guard.holder.value) {
    if (!isSameTemplate(now, target.succeeds?.before))
      return problem(`the template of ${where} was changed outside this rollout`);
    if (!isPinned(service, target))
      return problem(
        `${where} would send all traffic to a new revision, because \`latestRevision: true\` was restored outside this rollout`,
      );
  }
  return replace(service, target, guard, target.succeeds?.released ?? null);
};

/** Keeps anything that someone else deployed in the meantime. */
const planWithdrawal = (service: KubeObject, target: Target, guard: Guard): Requests =>
  isSameTemplate(templateOf(service), target.succeeds?.released)
    ? replace(service, target, guard, target.succeeds?.before ?? null)
    : ok([]);

/** Requests that bring the stage about. Knative makes, scales and removes everything but the Service itself. */
const plan = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return problem(`${refText(knativeRef(target))} does not exist.`);
  switch (stage.kind) {
    case 'pin':
      return planPin(service, target, guard);
    case 'canary':
      return planCanary(service, target, guard);
    case 'withdraw':
      return planWithdrawal(service, target, guard);
    default:
      return ok([]);
  }
};

/**
 * Of the Service: the old template, or the new one, is what this rollout has deployed; another is a change by somebody else.
 * Where only the revision was read, that never changes.
 */
const stableTemplate = (cache: ObjectCache, target: Target): string => {
  const service = objectIn(cache, knativeRef(target));
  const now = service === null ? null : templateOf(service);
  const isOurs = now === null || isSameTemplate(now, target.succeeds?.released);
  return templateHash(isOurs ? fieldsOf(target.succeeds?.before) : now);
};

const problemOf = (revision: KubeObject, pods: readonly KubeObject[]): string | null => {
  if (isTrue(conditionNow(revision, 'Ready'))) return null;
  const complaint = complaintOf(revision, 'Ready');
  return worstPod(pods) ?? (complaint === null ? null : plain(complaint));
};

/** As one pod that is ready while the revision is: how many there are, and that there may be none, is Knative's to say. */
const observeArm = (cache: ObjectCache, target: Target, arm: Arm): ArmStatus | null => {
  const revision = objectIn(cache, revisionRef(target, arm));
  if (revision === null || cache.objects.get(refKey(knativeRef(target))) === null) return null;
  const isReady = isTrue(conditionNow(revision, 'Ready'));
  const pods = podsIn(cache, target, arm);
  const wereRead = cache.lists.has(refKey(podsOf(cache, target, arm)));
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
    template: arm === 'stable' ? stableTemplate(cache, target) : templateHash({ spec }),
    images: containersOf(spec).map(({ name, image }) => ({ container: name, image })),
    imageIds: digests.filter((digest) => digest !== null && digest !== '').sort() as readonly string[],
    problem: problemOf(revision, pods),
    lives: wereRead ? livesOf(pods) : null,
  };
};

const observe = (cache: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>> => ({
  stable: observeArm(cache, target, 'stable'),
  canary: observeArm(cache, target, 'canary'),
});

const pinProgress = (service: KubeObject, target: Target): Progress =>
  isPinned(service, target) && isTrue(conditionNow(service, 'RoutesReady')) && isPinnedByStatus(service)
    ? DONE
    : pending(`Knative to pin traffic to revision ${target.succeeds?.stable}`);

/** Reasons with which a revision will not come up (pkg/apis/serving/v1/revision_lifecycle.go). */
const FINAL = new Set(['ContainerMissing', 'ProgressDeadlineExceeded']);

/**
 * What Knative called the revision of the new template; null: it has still to look at that, which it says by a reason
 * (MarkConfigurationNotReconciled in pkg/apis/serving/v1/service_lifecycle.go).
 */
const madeOf = (service: KubeObject, target: Target): string | null => {
  const configured = conditionNow(service, 'ConfigurationsReady');
  const isNew = isSameTemplate(templateOf(service), target.succeeds?.released);
  return isNew && configured !== null && configured['reason'] !== 'OutOfDate' ? latestCreated(service) : null;
};

const canaryProgress = (cache: ObjectCache, service: KubeObject, target: Target): Progress => {
  const revision = objectIn(cache, revisionRef(target, 'canary'));
  const name = target.canaryDeployment;
  if (revision === null) {
    const made = madeOf(service, target);
    return made === null || made === name
      ? pending(`Knative to create revision ${name}`)
      : { kind: 'failed', code: 'canary-not-ready', reason: `Knative created revision ${made} instead of ${name}` };
  }
  const ready = conditionNow(revision, 'Ready');
  if (isTrue(ready)) return DONE;
  const why = problemOf(revision, podsIn(cache, target, 'canary')) ?? 'it is starting';
  return ready?.['status'] === 'False' && FINAL.has(textOf(ready['reason']) ?? '')
    ? { kind: 'failed', code: 'canary-not-ready', reason: `Revision ${name} cannot start: ${why}` }
    : pending(`revision ${name} to be ready: ${why}`);
};

/** Until another revision is the latest that is ready, `latestRevision: true` would lead to the refused one. */
const withdrawProgress = (service: KubeObject, target: Target): Progress => {
  if (isSameTemplate(templateOf(service), target.succeeds?.released)) return pending('the old template to be restored');
  const [created, ready] = [latestCreated(service), latestReady(service)];
  const isReady = isTrue(conditionNow(service, 'ConfigurationsReady')) && created === ready;
  if (isReady && ready !== target.canaryDeployment) return DONE;
  const why = complaintOf(service, 'ConfigurationsReady');
  return pending(`a revision of the old version to be ready${why === null ? '' : `: ${plain(why)}`}`);
};

const progress = (cache: ObjectCache, target: Target, stage: WorkloadStage): Progress => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return pending(`${refText(knativeRef(target))} to exist`);
  switch (stage.kind) {
    case 'pin':
      return pinProgress(service, target);
    case 'canary':
      return canaryProgress(cache, service, target);
    case 'withdraw':
      return withdrawProgress(service, target);
    default:
      return DONE;
  }
};

const GROUP = 'serving.knative.dev';

const permissions: readonly Permission[] = [
  {
    group: GROUP,
    resource: 'services',
    verbs: ['get', 'patch'],
    why: 'deploy the new version, and restore the old one',
  },
  {
    group: GROUP,
    resource: 'revisions',
    verbs: ['get', 'list'],
    // Without it a canary that dies is seen up to five seconds later.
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

/** Fields of a revision that no pod has (pkg/apis/serving/v1/revision_types.go). */
const NOT_OF_PODS = new Set([
  'containerConcurrency',
  'timeoutSeconds',
  'responseStartTimeoutSeconds',
  'idleTimeoutSeconds',
]);

/** A pod's name is its host name. */
const POD_NAME_LIMIT = 63;

const samplePod = ({ namespace, canaryDeployment, succeeds }: Target): Request => {
  const { metadata, spec } = fieldsOf(succeeds?.released);
  const ref = objectRef(POD, namespace, fitName(`${canaryDeployment}-sample`, POD_NAME_LIMIT));
  const { labels, annotations } = fieldsOf(metadata);
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { name: ref.name, namespace, labels: texts(labels), annotations: texts(annotations) },
      spec: toJson(without(fieldsOf(spec), NOT_OF_PODS)),
    },
  };
};

/**
 * Services of Knative. Its revisions are the versions: the new template makes one, `spec.traffic` splits between them, and the
 * canary is the next stable. Pure.
 */
export const knativeWorkload: Workload = {
  name: 'knative',
  permissions,
  discoveryReads,
  sameNameWorkloads: () => [],
  offer: () => ({ write: null, findings: [] }),
  services: () => [],
  resolve,
  isUnchanged,
  reads,
  plan,
  samplePod: (_cache, target) => samplePod(target),
  // How many pods a revision has follows its requests.
  peak: () => null,
  progress,
  observe,
  podsExpression,
  podsOf,
  isAsleep,
  stable: (namespace, deployment) => knativeRef({ namespace, deployment }),
  canary: (target) => revisionRef(target, 'canary'),
  marked: (target) => [knativeRef(target)],
  pods: podsIn,
};
