// Gives a task the content of its release. The saved state has only names, so the content comes from this job's own
// inputs, which must be those that the rollout was planned with.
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

type Release = Pick<Work, 'application' | 'plan' | 'stable'>;

const MAX_GENERATED_BYTES = 64 * 1024 * 1024;

export const describeMissingFiles = ({ plan }: Pick<Work, 'plan'>): string =>
  `This job does not have the same \`${plan.via === 'followers' ? 'migrations' : plan.via}\` input and files as the job that started the rollout`;

/** Helm is only started by a job whose own input names this release. */
export const findHelm = ({ application, stable, plan }: Release): Helm | null => {
  const helm = application.helm(stable.namespace);
  return helm?.ok && helm.value.command.release === plan.helm?.release ? helm.value : null;
};

/** Returns null if this job does not have the files of this release. */
export const findSource = async ({ application, plan, stable }: Release): Promise<Source | null> => {
  const source = await application.source(stable.namespace, plan.helm?.revision === 0);
  return source.ok && isSameRelease(source.value, plan.digest) ? source.value : null;
};

/** The Secret in which a rollout keeps the values that its chart generated, for a job that continues it. */
export const generatedRef = ({ stable, rolloutId }: Work): ObjectRef =>
  objectRef(
    SECRET,
    stable.namespace,
    fitName(`${stable.name}-canary-generated-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
  );

export const keepsGenerated = ({ plan, rollout }: Work): boolean =>
  rollout !== null && plan.helm?.hasGenerated === true;

const parseGenerated = (secret: KubeObject): readonly GeneratedDocument[] | null => {
  try {
    const packed = Buffer.from(textOf(fieldsOf(secret['data'])['documents']) ?? '', 'base64');
    const text = gunzipSync(packed, { maxOutputLength: MAX_GENERATED_BYTES }).toString();
    return generatedDocumentsSchema.parse(parseJson(text));
  } catch {
    return null;
  }
};

/** A job that took over before the Secret was created has to find the generated values itself. */
export const saveGenerated = (work: Work): Task => {
  const { application, stable, rolloutId } = work;
  const ref = generatedRef(work);
  const run = (): Promise<TaskResult> =>
    update(work, ref, async (live) => {
      if (live !== null) return null;
      const helm = findHelm(work);
      let source = await findSource(work);
      if (source === null || helm === null) return failed('release-incomplete', describeMissingFiles(work));
      if (source.chart?.generated.length === 0) {
        const rendered = await application.renderForPlan(helm, stable.namespace, false);
        if (rendered.ok) source = rendered.value;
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
  return { key: 'save-generated', run };
};

/** The source has the values that the chart generated when the rollout began. */
export const withSource = async (
  work: Work,
  use: (source: Source) => TaskResult | Promise<TaskResult>,
): Promise<TaskResult> => {
  const source = await findSource(work);
  if (source === null) return failed('release-incomplete', describeMissingFiles(work));
  const useAsPlanned = (loaded: Source): TaskResult | Promise<TaskResult> =>
    use(work.plan.helm?.guardsHooks ? withGuardedHooks(loaded) : loaded);
  if (!keepsGenerated(work)) return useAsPlanned(source);
  const ref = generatedRef(work);
  return withObject(work, ref, async (secret) => {
    const documents = secret === null ? null : parseGenerated(secret);
    const pinned = documents === null ? null : await work.application.useGenerated(documents);
    if (pinned?.ok) return useAsPlanned(pinned.value);
    return failed(
      'release-incomplete',
      `Secret ${ref.name}, which has the values that the chart generated, was deleted or changed`,
    );
  });
};

/** The objects of the files, or of the revision that Helm rolls back to. */
export const withReleaseObjects = async (
  work: Work,
  use: (objects: readonly KubeObject[]) => TaskResult | Promise<TaskResult>,
): Promise<TaskResult> => {
  const number = work.plan.helm?.rollbackTo;
  if (number === undefined) return withSource(work, ({ objects }) => use(objects));
  const helm = findHelm(work);
  const revision = helm === null ? null : await work.application.revision(helm, number);
  return revision?.ok ? use(revision.value.objects) : failed('release-incomplete', describeMissingFiles(work));
};

export const findObject = (objects: readonly KubeObject[], ref: ObjectRef, namespace: string): KubeObject | undefined =>
  objects.findLast(
    ({ apiVersion, kind, metadata }) =>
      apiVersion === ref.apiVersion &&
      kind === ref.kind &&
      (metadata.name ? metadata.name === ref.name : ref.name.startsWith(String(fieldsOf(metadata)['generateName']))) &&
      (ref.namespace === '' || (metadata.namespace || namespace) === ref.namespace),
  );
