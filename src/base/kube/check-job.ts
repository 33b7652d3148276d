import { type CheckExecution, formatCheckExecutionId, type JobCheck } from '../model/checks.ts';
import { getStateOwner } from '../model/group.ts';
import type { Target } from '../model/target.ts';
import { asRecord, asString, type UnknownRecord } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { computeShortHash, truncateNameWithHash } from './fencing-tokens.ts';
import { CONFIG_MAP, JOB, type KubeObject, type Permission, POD, type WriteRequest } from './objects.ts';
import { createListRef, createObjectRef, type ListRef, type ObjectRef } from './refs.ts';
import { buildStateObjectName } from './state-name.ts';

export const CHECK_JOB_PERMISSION: Permission = {
  group: 'batch',
  resource: 'jobs',
  verbs: ['get', 'create', 'delete'],
  why: 'run the Jobs in `checks`',
};

/** A Job's name becomes a label value on its pods, so it is limited to 63 characters. */
const MAX_JOB_NAME_LENGTH = 63;
/**
 * The Job's `activeDeadlineSeconds` is this much longer than the check's timeout, so that the check times out first. At
 * the deadline Kubernetes deletes the Job's pods, and the status that shows why they were stuck would be lost.
 */
const DEADLINE_MARGIN_SECONDS = 60;
/**
 * Matches the labels that the API server generates for each Job. A manifest exported with `kubectl get -o yaml` still
 * has them.
 */
const GENERATED_JOB_LABEL = /^(?:batch\.kubernetes\.io\/)?(?:controller-uid|job-name)$/;

/**
 * Builds the reference to the Job of a check. Its name is deterministic, so a run that takes over the rollout finds the
 * same Job. The name does not start with the Deployment's name, because metric queries select pods by that prefix.
 */
export const buildCheckJobRef = (
  { namespace, deployment, rolloutId }: Target,
  file: string,
  execution: CheckExecution,
): ObjectRef => {
  const name = `canary-check-${deployment.replaceAll('.', '-')}-${computeShortHash(`${rolloutId} ${file}`)}-${formatCheckExecutionId(execution)}`;
  return createObjectRef(JOB, namespace, truncateNameWithHash(name, MAX_JOB_NAME_LENGTH));
};

export const buildJobPodsRef = ({ namespace, name }: ObjectRef): ListRef =>
  createListRef(POD, namespace, `job-name=${name}`);

/**
 * Replaces `{{name}}` placeholders inside string values only, so that a value cannot inject a field into the manifest.
 */
const fillPlaceholders = (manifest: Json, values: ReadonlyMap<string, string>): UnknownRecord =>
  JSON.parse(
    JSON.stringify(manifest),
    (_key, value: unknown) =>
      asString(value)?.replace(/\{\{([a-z-]+)\}\}/g, (placeholder, name: string) => values.get(name) ?? placeholder) ??
      value,
  );

const readUserLabelsAndAnnotations = ({
  metadata,
}: UnknownRecord): { readonly labels: UnknownRecord; readonly annotations: UnknownRecord } => {
  const { labels, annotations } = asRecord(metadata);
  const userLabels = Object.entries(asRecord(labels)).filter(([key]) => !GENERATED_JOB_LABEL.test(key));
  return { labels: Object.fromEntries(userLabels), annotations: asRecord(annotations) };
};

/**
 * Lets the Job controller replace an evicted pod without counting a failure. Servers before 1.26 drop the field.
 * https://kubernetes.io/docs/concepts/workloads/controllers/job/#pod-failure-policy
 */
const RETRY_AFTER_DISRUPTION = {
  rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
} as const;

/**
 * Builds the spec of a check's Job from the user's manifest. `ttlSecondsAfterFinished` is dropped, because Kubernetes
 * could otherwise delete the Job before its result has been read.
 */
const buildJobSpec = (
  { ttlSecondsAfterFinished: _ttl, selector: _selector, manualSelector: _manual, ...spec }: UnknownRecord,
  maxDeadlineSeconds: number,
): UnknownRecord => {
  const template = asRecord(spec['template']);
  const podSpec = { restartPolicy: 'Never', ...asRecord(template['spec']) };
  // The API server rejects a failure policy beside other values of these two fields.
  const allowsFailurePolicy =
    podSpec.restartPolicy === 'Never' && spec['podReplacementPolicy'] !== 'TerminatingOrFailed';
  const userDeadline = spec['activeDeadlineSeconds'];
  return {
    // With the default `backoffLimit`, Kubernetes would retry a failed test six times.
    ...(spec['backoffLimitPerIndex'] === undefined && { backoffLimit: 0 }),
    ...(allowsFailurePolicy && { podFailurePolicy: RETRY_AFTER_DISRUPTION }),
    ...spec,
    activeDeadlineSeconds:
      typeof userDeadline === 'number' ? Math.min(userDeadline, maxDeadlineSeconds) : maxDeadlineSeconds,
    template: {
      metadata: readUserLabelsAndAnnotations(template),
      spec: podSpec,
    },
  };
};

export interface CheckJobOptions {
  readonly target: Target;
  readonly execution: CheckExecution;
  readonly placeholderValues: Readonly<Record<string, string>>;
  /**
   * The UID of the state ConfigMap, which owns the Job so that the Job is deleted when the rollout ends. Null in a dry
   * run.
   */
  readonly stateConfigMapUid: string | null;
}

export const buildCheckJobCreateRequest = (
  { file, manifest, timeoutMs }: JobCheck,
  { target, execution, placeholderValues, stateConfigMapUid }: CheckJobOptions,
): WriteRequest => {
  const ref = buildCheckJobRef(target, file, execution);
  const filledManifest = fillPlaceholders(manifest, new Map(Object.entries(placeholderValues)));
  const { labels, annotations } = readUserLabelsAndAnnotations(filledManifest);
  const owner = {
    apiVersion: CONFIG_MAP.apiVersion,
    kind: CONFIG_MAP.kind,
    name: buildStateObjectName(getStateOwner(target)),
    uid: stateConfigMapUid,
  };
  const job = {
    apiVersion: JOB.apiVersion,
    kind: JOB.kind,
    metadata: {
      name: ref.name,
      namespace: ref.namespace,
      labels: { ...labels, 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { ...annotations, ...target.annotations },
      ownerReferences: stateConfigMapUid === null ? [] : [owner],
    },
    spec: buildJobSpec(asRecord(filledManifest['spec']), Math.ceil(timeoutMs / 1000) + DEADLINE_MARGIN_SECONDS),
  };
  return { verb: 'create', ref, contentType: 'application/json', body: JSON.parse(JSON.stringify(job)) };
};

/** Sets `propagationPolicy`, because deleting a Job orphans its pods by default. */
export const buildCheckJobDeleteRequest = (ref: ObjectRef, job: KubeObject): WriteRequest => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { preconditions: { uid: job.metadata.uid ?? '' }, propagationPolicy: 'Background' },
});
