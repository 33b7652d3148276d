// Provides tasks with the content of their release. The saved state has only object names, so the content comes from
// this job's own inputs, which must match those that the rollout was planned with.
import { gunzipSync, gzipSync } from 'node:zlib';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { type KubeObject, type ObjectRef, objectRef, SECRET } from '../../kube/objects/objects.ts';
import { type GeneratedDocument, generatedDocumentsSchema } from '../../rollout/model/application.ts';
import { fieldsOf, parseJson, textOf } from '../../util/shape.ts';
import type { Helm } from '../helm/client.ts';
import { CREATED_BY, createRequest } from '../objects/apply.ts';
import { isSameRelease, type Source, withGuardedHooks } from '../source.ts';
import { failed, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

type ReleaseContext = Pick<Work, 'application' | 'plan' | 'stable'>;

const MAX_GENERATED_BYTES = 64 * 1024 * 1024;

export const describeMissingFiles = ({ plan }: Pick<Work, 'plan'>): string =>
  `This job does not have the same \`${plan.via === 'followers' ? 'migrations' : plan.via}\` input and files as the job that started the rollout`;

/** Helm is run only by a job whose own `helm` input names this release. Returns null for any other job. */
export const findHelm = ({ application, stable, plan }: ReleaseContext): Helm | null => {
  const helm = application.helm(stable.namespace);
  return helm?.ok && helm.value.command.release === plan.helm?.release ? helm.value : null;
};

/** Returns null if this job does not have the same chart or manifests as the planned release. */
export const findSource = async ({ application, plan, stable }: ReleaseContext): Promise<Source | null> => {
  const source = await application.source(stable.namespace, plan.helm?.revision === 0);
  return source.ok && isSameRelease(source.value, plan.digest) ? source.value : null;
};

/**
 * Refers to the Secret in which a rollout stores the values that its chart generated, for a job that continues the
 * rollout.
 */
export const generatedRef = ({ stable, rolloutId }: Work): ObjectRef =>
  objectRef(
    SECRET,
    stable.namespace,
    fitName(`${stable.name}-canary-generated-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
  );

export const keepsGenerated = ({ plan, rollout }: Work): boolean =>
  rollout !== null && plan.helm?.hasGenerated === true;

const parseGeneratedValuesSecret = (secret: KubeObject): readonly GeneratedDocument[] | null => {
  try {
    const gzipped = Buffer.from(textOf(fieldsOf(secret['data'])['documents']) ?? '', 'base64');
    const text = gunzipSync(gzipped, { maxOutputLength: MAX_GENERATED_BYTES }).toString();
    return generatedDocumentsSchema.parse(parseJson(text));
  } catch {
    return null;
  }
};

/** A job that took over before the Secret was created renders the chart again to find the generated values. */
export const saveGenerated = (context: Work): Task => {
  const { application, stable, rolloutId } = context;
  const ref = generatedRef(context);
  const createGeneratedValuesSecret = (): Promise<TaskResult> =>
    update(context, ref, async (live) => {
      if (live !== null) return null;
      const helm = findHelm(context);
      let source = await findSource(context);
      if (source === null || helm === null) return failed('release-incomplete', describeMissingFiles(context));
      if (source.chart?.generated.length === 0) {
        const renderResult = await application.renderForPlan(helm, stable.namespace, false);
        if (renderResult.ok) source = renderResult.value;
      }
      const documents = gzipSync(JSON.stringify(source.chart?.generated ?? [])).toString('base64');
      const metadata = {
        name: ref.name,
        namespace: ref.namespace,
        labels: { [MANAGED_BY]: MANAGER },
        annotations: { [CREATED_BY]: rolloutId },
      };
      return createRequest(ref, { apiVersion: 'v1', kind: 'Secret', metadata, data: { documents } });
    });
  return { key: 'save-generated', run: createGeneratedValuesSecret };
};

/** The source passed to `use` has the values that the chart generated when the rollout started. */
export const withSource = async (
  context: Work,
  use: (source: Source) => TaskResult | Promise<TaskResult>,
): Promise<TaskResult> => {
  const source = await findSource(context);
  if (source === null) return failed('release-incomplete', describeMissingFiles(context));
  const useSourceAsPlanned = (loadedSource: Source): TaskResult | Promise<TaskResult> =>
    use(context.plan.helm?.guardsHooks ? withGuardedHooks(loadedSource) : loadedSource);
  if (!keepsGenerated(context)) return useSourceAsPlanned(source);
  const ref = generatedRef(context);
  return withObject(context, ref, async (secret) => {
    const documents = secret === null ? null : parseGeneratedValuesSecret(secret);
    const pinnedSource = documents === null ? null : await context.application.useGenerated(documents);
    if (pinnedSource?.ok) return useSourceAsPlanned(pinnedSource.value);
    return failed(
      'release-incomplete',
      `Secret ${ref.name}, which has the values that the chart generated, was deleted or changed`,
    );
  });
};

/** Passes `use` the objects from the release's files or, for a Helm rollback, from the target revision. */
export const withReleaseObjects = async (
  context: Work,
  use: (objects: readonly KubeObject[]) => TaskResult | Promise<TaskResult>,
): Promise<TaskResult> => {
  const rollbackRevision = context.plan.helm?.rollbackTo;
  if (rollbackRevision === undefined) return withSource(context, ({ objects }) => use(objects));
  const helm = findHelm(context);
  const revision = helm === null ? null : await context.application.revision(helm, rollbackRevision);
  return revision?.ok ? use(revision.value.objects) : failed('release-incomplete', describeMissingFiles(context));
};

export const findObject = (objects: readonly KubeObject[], ref: ObjectRef, namespace: string): KubeObject | undefined =>
  objects.findLast(
    ({ apiVersion, kind, metadata }) =>
      apiVersion === ref.apiVersion &&
      kind === ref.kind &&
      (metadata.name ? metadata.name === ref.name : ref.name.startsWith(String(fieldsOf(metadata)['generateName']))) &&
      (ref.namespace === '' || (metadata.namespace || namespace) === ref.namespace),
  );
