// Loads the chart or manifests for the tasks of a release. The saved state has only object names, so the content comes
// from this workflow job's own inputs. Those must match the inputs that the rollout was planned with.
import { gunzipSync, gzipSync } from 'node:zlib';
import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import { type KubeObject, SECRET } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { type GeneratedDocument, generatedDocumentsSchema } from '../../../base/model/whole-release.ts';
import { asRecord, asString, parseJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { readFailedUpgradeObjects } from '../helm/failed-upgrades.ts';
import { buildCreateRequest, CREATED_BY_ANNOTATION } from '../objects/apply.ts';
import { generateObjectName, withNameAndNamespace } from '../plan/compare.ts';
import { restoreRevisionHooks } from '../rollback/helm-hooks.ts';
import { correctRevisionObjects } from '../rollback/helm-revision.ts';
import { loadUndoneRelease } from '../rollback/undone-release.ts';
import {
  hasSameReleaseDigest,
  listConfigHooks,
  listManifestObjects,
  type ReleaseSource,
  type ResultOrFindings,
  withHooksAsMigrations,
} from '../source/manifests.ts';
import { createTaskFailure, type Task, type TaskInput, type TaskResult } from './result.ts';
import { readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

type ReleaseContext = Pick<TaskContext, 'wholeRelease' | 'plan' | 'stable'>;

const MAX_GENERATED_BYTES = 64 * 1024 * 1024;

export const describeMissingFiles = ({ plan }: Pick<TaskContext, 'plan'>): string =>
  `This run does not have the same \`${plan.via === 'followers' ? 'migrations' : plan.via}\` input and files as the run that started the rollout`;

/**
 * Returns the Helm client if this workflow job's `helm` input names the planned Helm release. Returns null otherwise,
 * so that no other job runs Helm for it.
 */
export const findHelmClientForPlannedRelease = ({ wholeRelease, stable, plan }: ReleaseContext): HelmClient | null => {
  const helm = wholeRelease.getHelmClient(stable.namespace);
  return helm?.ok && helm.value.command.releaseName === plan.helm?.release ? helm.value : null;
};

/**
 * Loads this workflow job's chart or manifests. Returns null if they are not the same as those from which the release
 * was planned.
 */
export const loadChartOrManifestsMatchingPlan = async ({
  wholeRelease,
  plan,
  stable,
}: ReleaseContext): Promise<ReleaseSource | null> => {
  const source = await wholeRelease.loadSource(stable.namespace, plan.helm?.revision === 0);
  return source.ok && hasSameReleaseDigest(source.value, plan.digest) ? source.value : null;
};

/**
 * Builds the reference to the Secret in which a rollout stores its chart's generated values, such as random passwords.
 * A later workflow job reads them when it continues the rollout.
 */
export const buildGeneratedValuesSecretRef = ({ stable, rolloutId }: TaskContext): ObjectRef =>
  createObjectRef(
    SECRET,
    stable.namespace,
    truncateNameWithHash(`${stable.name}-canary-generated-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
  );

export const shouldSaveGeneratedValues = ({ plan, rolloutPlan }: TaskContext): boolean =>
  rolloutPlan !== null && plan.helm?.generatesValues === true;

const parseGeneratedValuesSecret = (secret: KubeObject): readonly GeneratedDocument[] | null => {
  try {
    const gzipped = Buffer.from(asString(asRecord(secret['data'])['documents']) ?? '', 'base64');
    const text = gunzipSync(gzipped, { maxOutputLength: MAX_GENERATED_BYTES }).toString();
    return generatedDocumentsSchema.parse(parseJson(text));
  } catch {
    return null;
  }
};

/**
 * Saves the chart's generated values, such as random passwords, in a Secret. If this workflow job took over the rollout
 * before that Secret was created, it renders the chart again to find those values.
 */
export const buildSaveGeneratedValuesTask = (context: TaskContext): Task => {
  const { wholeRelease, stable, rolloutId } = context;
  const ref = buildGeneratedValuesSecretRef(context);
  const createGeneratedValuesSecret = (): Promise<TaskResult> =>
    writeWithRetry(context, ref, async (live) => {
      if (live !== null) return null;
      const helm = findHelmClientForPlannedRelease(context);
      let source = await loadChartOrManifestsMatchingPlan(context);
      if (source === null || helm === null)
        return createTaskFailure('release-incomplete', describeMissingFiles(context));
      if (source.chart?.generated.length === 0) {
        const renderResult = await wholeRelease.renderForPlan(helm, stable.namespace, false);
        if (renderResult.ok) source = renderResult.value;
      }
      const documents = gzipSync(JSON.stringify(source.chart?.generated ?? [])).toString('base64');
      const metadata = {
        name: ref.name,
        namespace: ref.namespace,
        labels: { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE },
        annotations: { [CREATED_BY_ANNOTATION]: rolloutId },
      };
      return buildCreateRequest(ref, { apiVersion: 'v1', kind: 'Secret', metadata, data: { documents } });
    });
  return { key: 'save-generated', run: createGeneratedValuesSecret };
};

/** Loads the planned chart or manifests, with the values that the chart generated when the rollout started. */
export const loadReleaseSource = async (context: TaskContext): Promise<TaskInput<ReleaseSource>> => {
  let source = await loadChartOrManifestsMatchingPlan(context);
  if (source === null) return problem(createTaskFailure('release-incomplete', describeMissingFiles(context)));

  if (shouldSaveGeneratedValues(context)) {
    const ref = buildGeneratedValuesSecretRef(context);
    const secret = await readLiveObject(context, ref);
    if (!secret.ok) return secret;
    const lostValuesText = `Secret ${ref.name}, which has the values that the chart generated, was deleted or changed`;
    const documents = secret.value === null ? null : parseGeneratedValuesSecret(secret.value);
    if (documents === null) return problem(createTaskFailure('release-incomplete', lostValuesText));
    const pinnedSource = await context.wholeRelease.useGenerated(documents);
    if (!pinnedSource.ok) return problem(createTaskFailure('release-incomplete', lostValuesText));
    source = pinnedSource.value;
  }
  return ok(context.plan.helm?.hasHookWithData ? withHooksAsMigrations(source) : source);
};

/** Corrects a revision for the cluster as it is now. `rollbackEntries` has what the revision's successor replaced. */
export const correctRevision = async (
  context: TaskContext,
  helm: HelmClient,
  revision: number,
  installedObjects: readonly KubeObject[],
  rollbackEntries: readonly ReplacedObject[],
): Promise<TaskInput<readonly KubeObject[]>> => {
  const { wholeRelease, stable } = context;
  const target = await wholeRelease.readRevision(helm, revision);
  const rollback = { wholeRelease, namespace: stable.namespace, releaseName: helm.command.releaseName, revision };
  const objects = target.ok
    ? await correctRevisionObjects({
        ...rollback,
        targetObjects: target.value.objects,
        installedObjects,
        rollbackEntries,
      })
    : target;
  return toTaskInput(objects);
};

const toTaskInput = <Value>(result: ResultOrFindings<Value>): TaskInput<Value> => {
  if (result.ok) return result;
  const { code = 'cluster-unreachable', message = '' } = result.problem[0] ?? {};
  return problem(
    code === 'cluster-unreachable' ? { kind: 'unreachable', why: message } : createTaskFailure(code, message),
  );
};

/** Loads the hooks and the objects of the revision that a rollback restores. */
const loadCorrectedRevision = async (
  context: TaskContext,
  helm: HelmClient,
  revision: number,
): Promise<TaskInput<readonly KubeObject[]>> => {
  const { wholeRelease, stable, plan } = context;
  const cachedObjects = wholeRelease.objectsToRestore.get(revision);
  if (cachedObjects !== undefined) return ok(cachedObjects);
  const target = await wholeRelease.readRevision(helm, revision);
  const current = await wholeRelease.readRevision(
    helm,
    plan.helm?.installedRevision ?? plan.helm?.revision ?? revision,
  );
  if (!target.ok || !current.ok) return problem(createTaskFailure('release-incomplete', describeMissingFiles(context)));
  const release = await loadUndoneRelease(context);
  if (!release.ok) return release;
  const { rollbackEntries } = release.value;
  const objects = await correctRevision(context, helm, revision, current.value.objects, rollbackEntries);
  if (!objects.ok) return objects;
  const revisions = { targetRevision: target.value, currentRevision: current.value };
  const rollback = { wholeRelease, namespace: stable.namespace, ...revisions, rollbackEntries };
  const hooks = toTaskInput(await restoreRevisionHooks(rollback));
  if (!hooks.ok) return hooks;
  const corrected = [...hooks.value.map(({ object }) => object), ...objects.value];
  wholeRelease.objectsToRestore.set(revision, corrected);
  return ok(corrected);
};

/** Loads the objects from the release's files or, for a Helm rollback, from the target revision. */
export const loadReleaseObjects = async (context: TaskContext): Promise<TaskInput<readonly KubeObject[]>> => {
  const rollbackRevision = context.plan.helm?.rollbackTo;
  if (rollbackRevision === undefined) {
    const source = await loadReleaseSource(context);
    if (!source.ok) return source;
    return ok([...listConfigHooks(source.value.chart?.hooks), ...listManifestObjects(source.value)]);
  }
  const helm = findHelmClientForPlannedRelease(context);
  if (helm !== null) return loadCorrectedRevision(context, helm, rollbackRevision);
  return problem(createTaskFailure('release-incomplete', describeMissingFiles(context)));
};

/** Loads the objects of the Helm revision that ran at planning. The list is empty if there is none. */
export const loadInstalledObjects = async (
  context: TaskContext,
  part: 'objects' | 'configHooks' = 'objects',
): Promise<readonly KubeObject[]> => {
  const revision = context.plan.helm?.installedRevision ?? context.plan.helm?.revision ?? 0;
  const helm = revision === 0 ? null : findHelmClientForPlannedRelease(context);
  const installed = helm === null ? null : await context.wholeRelease.readRevision(helm, revision);
  return installed?.ok ? installed.value[part] : [];
};

/** Loads one object of the release, with the name and namespace of `ref`. */
export const loadReleaseObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskInput<KubeObject>> => {
  const objects = await loadReleaseObjects(context);
  if (!objects.ok) return objects;
  const candidates = objects.value.filter(
    (object) => object.metadata.name || generateObjectName(object, objects.value, context.rolloutId) === ref.name,
  );
  const object = findObjectByRef(candidates, ref, context.stable.namespace);
  if (object === undefined) return problem(createTaskFailure('release-incomplete', describeMissingFiles(context)));
  return ok(withNameAndNamespace(object, ref));
};

export const findObjectByRef = (
  objects: readonly KubeObject[],
  ref: ObjectRef,
  namespace: string,
): KubeObject | undefined =>
  objects.findLast(
    ({ apiVersion, kind, metadata }) =>
      apiVersion === ref.apiVersion &&
      kind === ref.kind &&
      (metadata.name ? metadata.name === ref.name : ref.name.startsWith(String(asRecord(metadata)['generateName']))) &&
      (ref.namespace === '' || (metadata.namespace || namespace) === ref.namespace),
  );

/** Loads the objects of the Helm upgrades that had failed when the plan was made. */
export const loadFailedUpgradeObjects = async (context: TaskContext): Promise<readonly KubeObject[]> => {
  const helm = findHelmClientForPlannedRelease(context);
  const objects =
    helm && (await readFailedUpgradeObjects(context.wholeRelease, helm, context.plan.helm?.failedRevisions ?? []));
  return objects?.ok ? objects.value : [];
};
