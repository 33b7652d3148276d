// Determines the desired objects of a release, from a chart, from manifests, from `followers`, or from the previous
// release.
import { createFinding, type Finding } from '../../findings/finding.ts';
import {
  createListRef,
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  type KubeObject,
  type ObjectRef,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import type { ReleaseRecord } from '../../model/application.ts';
import { toApiErrorFinding } from '../../rules/cluster/api-errors.ts';
import { mapInBatches } from '../../util/batches.ts';
import { ok, problem } from '../../util/units.ts';
import {
  CREATED_BY_ANNOTATION,
  getObjectAnnotation,
  readLastAppliedConfig,
  simulateKubectlApply,
} from '../objects/apply.ts';
import { readPreviousVersion } from '../objects/previous.ts';
import { readReleaseRecord } from '../objects/record.ts';
import {
  FOLLOWER_KINDS,
  listWorkloadImages,
  matchImagesByRepository,
  withWorkloadImages,
} from '../objects/workloads.ts';
import { computeReleaseDigest, type ReleaseSource, type ResultOrFindings } from '../source.ts';
import { readRollbackKey } from '../tasks/rollback-key.ts';
import { readDesiredHelmRelease } from './chart.ts';
import { isSameKubeObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

// The functions below resolve the `followers` input.

const findFollowerKind = (word: string): ResourceKind | undefined =>
  FOLLOWER_KINDS.find(({ kind, plural, short }) =>
    [kind.toLowerCase(), plural, short].includes(word.toLowerCase().replace(/\.(?:apps|batch)$/, '')),
  );

const findFollowerWorkloads = async (
  { application, spec, namespace, signal }: PlanningContext,
  text: string,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const { cluster } = application;
  const entries = text.split(/[\s,]+/).filter((entry) => entry !== '');
  const isSelector =
    /[=(!]/.test(text) ||
    entries.every((entry) => !entry.includes('/') || /^[^/]+\.(?!apps\/|batch\/)[^/]+\//.test(entry));
  const createFollowerError = (message: string, advice: string): ResultOrFindings<never> =>
    problem([createFinding('follower-invalid', 'followers', message, advice)]);
  const images = spec.images.map(({ image }) => image);
  const runsReleasedImage = (workload: KubeObject): boolean => matchImagesByRepository(workload, images).length > 0;
  const readNamedFollower = async (entry: string): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const [word = '', name = ''] = entry.split('/');
    const kind = findFollowerKind(word);
    if (kind === undefined || name === '')
      return createFollowerError(
        `"${entry}" is not a Deployment, StatefulSet, DaemonSet or CronJob`,
        'Write `deployment/NAME`, or a label selector such as `app=shop`',
      );
    const ref = createObjectRef(kind, namespace, name);
    const result = await cluster.read(ref, signal);
    if (result.kind === 'missing')
      return createFollowerError(`${formatObjectRef(ref)} does not exist`, 'Check its name and `namespace`');
    if (result.kind !== 'ok') return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
    const runningImages = listWorkloadImages(result.value)
      .map(({ image }) => image)
      .join(', ');
    return runsReleasedImage(result.value)
      ? ok([result.value])
      : createFollowerError(
          `${formatObjectRef(ref)} runs ${runningImages}, and \`image\` has no image of that repository`,
          'Add its new image to `image`, or remove it from `followers`',
        );
  };
  const listFollowersBySelector = async (kind: ResourceKind): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const result = await cluster.list(createListRef(kind, namespace, text), signal);
    return result.kind === 'ok'
      ? ok(result.value.filter(runsReleasedImage))
      : problem([toApiErrorFinding(result, kind.plural, cluster.server)]);
  };
  const results = await Promise.all(
    isSelector ? FOLLOWER_KINDS.map(listFollowersBySelector) : [...new Set(entries)].map(readNamedFollower),
  );
  const findings = results.flatMap((result) => (result.ok ? [] : result.problem));
  if (findings.length > 0) return problem(findings);
  const followers = results.flatMap((result) => (result.ok ? result.value : []));
  return followers.length > 0
    ? ok(followers.filter(({ kind, metadata }) => kind !== 'Deployment' || metadata.name !== spec.deployment))
    : createFollowerError(
        `No workload with the labels "${text}" runs the repository of \`image\``,
        'Check the selector, or write `deployment/NAME`',
      );
};

const mergeImagesOnly: DesiredRelease['merge'] = (desired, live) =>
  withWorkloadImages(live, listWorkloadImages(desired));

const buildFollowersRelease = async (
  planning: PlanningContext,
  source: ReleaseSource,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const text = planning.application.spec?.followers ?? null;
  const followers = text === null ? ok([]) : await findFollowerWorkloads(planning, text);
  if (!followers.ok) return followers;
  const images = planning.spec.images.map(({ image }) => image);
  const objects = followers.value.map((workload) =>
    withWorkloadImages(workload, matchImagesByRepository(workload, images)),
  );
  return ok({ ...source, via: 'followers', objects, merge: mergeImagesOnly });
};

// The functions below plan the rollback of a release made with `apply` or `followers`.

export const buildRollbackIncompleteFinding = (skippedAction: string, advice: string): Finding =>
  createFinding('rollback-incomplete', 'command', `The rollback does not ${skippedAction}`, advice);

const buildRollbackFromRecord = async (
  { application: { cluster }, spec, namespace, rolloutId, signal }: PlanningContext,
  record: ReleaseRecord,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const key = await readRollbackKey(cluster, createObjectRef(DEPLOYMENT, namespace, spec.deployment));
  if (key.kind !== 'ok') return problem([toApiErrorFinding(key, 'the rollback key', cluster.server)]);
  const updatedChanges = record.changes.filter(({ action }) => action === 'update' || action === 'restart');
  const reads = await mapInBatches(updatedChanges, async (change) => ({
    ...change,
    answer: await cluster.read(change.ref, signal),
  }));
  const readErrors = reads.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' || answer.kind === 'missing'
      ? []
      : [toApiErrorFinding(answer, formatObjectRef(ref), cluster.server)],
  );
  if (readErrors.length > 0) return problem(readErrors);
  const previousVersions = reads.map(({ ref, action, answer }) => ({
    ref,
    action,
    object:
      answer.kind !== 'ok'
        ? null
        : (readPreviousVersion(answer.value, { digest: record.digest, key: key.value }) ??
          (action === 'restart' ? readLastAppliedConfig(answer.value) : null)),
  }));
  const warnAboutSkippedObjects = (
    refs: readonly { readonly ref: ObjectRef }[],
    verb: string,
    advice: string,
  ): readonly Finding[] =>
    refs.length === 0
      ? []
      : [
          buildRollbackIncompleteFinding(
            `${verb} ${refs.map(({ ref }) => `${ref.kind} ${ref.name}`).join(', ')}`,
            advice,
          ),
        ];
  const unrestorable = previousVersions.filter(
    ({ ref, action, object }) =>
      object === null && action === 'update' && !(ref.kind === 'Deployment' && record.via === 'followers'),
  );
  const objects = previousVersions.flatMap(({ object }) => object ?? []);
  return ok({
    via: record.via,
    digest: computeReleaseDigest(rolloutId),
    undoes: record.digest,
    objects: objects.filter(
      (object, index) => objects.findIndex((other) => isSameKubeObject('', object, other)) === index,
    ),
    migrations: [],
    merge: record.via === 'followers' ? mergeImagesOnly : simulateKubectlApply,
    warnings: [
      ...warnAboutSkippedObjects(
        [...unrestorable, ...record.changes.filter(({ action }) => action === 'delete')],
        'restore',
        'To restore the earlier content, release the earlier commit',
      ),
      ...warnAboutSkippedObjects(
        record.changes.filter(({ action }) => action === 'create'),
        'delete',
        'Delete what is no longer needed',
      ),
    ],
  });
};

const isFromUnpromotedRelease = (live: KubeObject): boolean =>
  getObjectAnnotation(readLastAppliedConfig(live), CREATED_BY_ANNOTATION) !== undefined;

/**
 * Loads the objects that the release should leave in the cluster. Returns null for an ordinary rollback that affects
 * only stable.
 */
export const loadDesiredRelease = async (
  planning: PlanningContext,
): Promise<ResultOrFindings<DesiredRelease | null>> => {
  const { application, spec, namespace, stable } = planning;
  const helm = application.helm(namespace);
  if (helm !== null) return helm.ok ? readDesiredHelmRelease(planning, helm.value) : helm;
  if (spec.command === 'rollback') {
    const record = readReleaseRecord(stable);
    if (record?.via !== 'helm') return record === null ? ok(null) : buildRollbackFromRecord(planning, record);
    const release = getObjectAnnotation(stable, 'meta.helm.sh/release-name') ?? 'RELEASE';
    const advice = `Add \`helm: upgrade ${release}\` to this step`;
    return problem([
      createFinding(
        'rollback-needs-helm',
        'helm',
        'Helm made the last release, and this step has no `helm` input',
        advice,
      ),
    ]);
  }
  const source = await application.source(namespace);
  if (!source.ok) return source;
  return spec.application?.apply.length
    ? ok({ ...source.value, via: 'apply', merge: simulateKubectlApply, isLeftOver: isFromUnpromotedRelease })
    : buildFollowersRelease(planning, source.value);
};
