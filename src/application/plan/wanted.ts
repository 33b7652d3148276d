// The objects that a release wants, from a chart, from manifests, from `followers`, or from the release before.
import { type Finding, finding } from '../../findings/finding.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  listRef,
  type ObjectRef,
  objectRef,
  type ResourceKind,
  refText,
} from '../../kube/objects/objects.ts';
import type { ReleaseRecord } from '../../rollout/model/application.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { inBatches } from '../../util/batches.ts';
import { ok, problem } from '../../util/units.ts';
import { annotationOf, applied, CREATED_BY, lastAppliedOf } from '../objects/apply.ts';
import { readPrevious } from '../objects/previous.ts';
import { recordOf } from '../objects/record.ts';
import { FOLLOWER_KINDS, imagesOf, matchingImages, withImages } from '../objects/workloads.ts';
import { digestOf, type Loaded, type Source } from '../source.ts';
import { readRollbackKey } from '../tasks/rollback-key.ts';
import { readWantedChart } from './chart.ts';
import { isSameObject } from './compare.ts';
import type { Planning, Wanted } from './planning.ts';

// --- followers ----------------------------------------------------------------

const kindNamed = (word: string): ResourceKind | undefined =>
  FOLLOWER_KINDS.find(({ kind, plural, short }) =>
    [kind.toLowerCase(), plural, short].includes(word.toLowerCase().replace(/\.(?:apps|batch)$/, '')),
  );

const findFollowers = async (
  { application, spec, namespace, signal }: Planning,
  text: string,
): Promise<Loaded<readonly KubeObject[]>> => {
  const { cluster } = application;
  const entries = text.split(/[\s,]+/).filter((entry) => entry !== '');
  const isSelector =
    /[=(!]/.test(text) ||
    entries.every((entry) => !entry.includes('/') || /^[^/]+\.(?!apps\/|batch\/)[^/]+\//.test(entry));
  const invalid = (message: string, advice: string): Loaded<never> =>
    problem([finding('follower-invalid', 'followers', message, advice)]);
  const images = spec.images.map(({ image }) => image);
  const runsImage = (one: KubeObject): boolean => matchingImages(one, images).length > 0;
  const named = async (entry: string): Promise<Loaded<readonly KubeObject[]>> => {
    const [word = '', name = ''] = entry.split('/');
    const kind = kindNamed(word);
    if (kind === undefined || name === '')
      return invalid(
        `"${entry}" is not a Deployment, StatefulSet, DaemonSet or CronJob`,
        'Write `deployment/NAME`, or a label selector such as `app=shop`',
      );
    const ref = objectRef(kind, namespace, name);
    const found = await cluster.read(ref, signal);
    if (found.kind === 'missing') return invalid(`${refText(ref)} does not exist`, 'Check its name and `namespace`');
    if (found.kind !== 'ok') return problem([problemFinding(found, refText(ref), cluster.server)]);
    const running = imagesOf(found.value)
      .map(({ image }) => image)
      .join(', ');
    return runsImage(found.value)
      ? ok([found.value])
      : invalid(
          `${refText(ref)} runs ${running}, and \`image\` has no image of that repository`,
          'Add its new image to `image`, or remove it from `followers`',
        );
  };
  const selected = async (kind: ResourceKind): Promise<Loaded<readonly KubeObject[]>> => {
    const found = await cluster.list(listRef(kind, namespace, text), signal);
    return found.kind === 'ok'
      ? ok(found.value.filter(runsImage))
      : problem([problemFinding(found, kind.plural, cluster.server)]);
  };
  const results = await Promise.all(isSelector ? FOLLOWER_KINDS.map(selected) : [...new Set(entries)].map(named));
  const findings = results.flatMap((one) => (one.ok ? [] : one.problem));
  if (findings.length > 0) return problem(findings);
  const found = results.flatMap((one) => (one.ok ? one.value : []));
  return found.length > 0
    ? ok(found.filter(({ kind, metadata }) => kind !== 'Deployment' || metadata.name !== spec.deployment))
    : invalid(
        `No workload with the labels "${text}" runs the repository of \`image\``,
        'Check the selector, or write `deployment/NAME`',
      );
};

const onlyImages: Wanted['merge'] = (desired, live) => withImages(live, imagesOf(desired));

const ofFollowers = async (planning: Planning, source: Source): Promise<Loaded<Wanted>> => {
  const text = planning.application.spec?.followers ?? null;
  const found = text === null ? ok([]) : await findFollowers(planning, text);
  if (!found.ok) return found;
  const images = planning.spec.images.map(({ image }) => image);
  const objects = found.value.map((one) => withImages(one, matchingImages(one, images)));
  return ok({ ...source, via: 'followers', objects, merge: onlyImages });
};

// --- rollback of `apply` and `followers` ----------------------------------------

export const notUndone = (what: string, advice: string): Finding =>
  finding('rollback-incomplete', 'command', `The rollback does not ${what}`, advice);

const ofRecord = async (
  { application: { cluster }, spec, namespace, rolloutId, signal }: Planning,
  record: ReleaseRecord,
): Promise<Loaded<Wanted>> => {
  const key = await readRollbackKey(cluster, objectRef(DEPLOYMENT, namespace, spec.deployment));
  if (key.kind !== 'ok') return problem([problemFinding(key, 'the rollback key', cluster.server)]);
  const changed = record.changes.filter(({ action }) => action === 'update' || action === 'restart');
  const found = await inBatches(changed, async (change) => ({
    ...change,
    answer: await cluster.read(change.ref, signal),
  }));
  const failed = found.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' || answer.kind === 'missing' ? [] : [problemFinding(answer, refText(ref), cluster.server)],
  );
  if (failed.length > 0) return problem(failed);
  const earlier = found.map(({ ref, action, answer }) => ({
    ref,
    action,
    object:
      answer.kind !== 'ok'
        ? null
        : (readPrevious(answer.value, { digest: record.digest, key: key.value }) ??
          (action === 'restart' ? lastAppliedOf(answer.value) : null)),
  }));
  const warn = (refs: readonly { readonly ref: ObjectRef }[], verb: string, advice: string): readonly Finding[] =>
    refs.length === 0
      ? []
      : [notUndone(`${verb} ${refs.map(({ ref }) => `${ref.kind} ${ref.name}`).join(', ')}`, advice)];
  const lost = earlier.filter(
    ({ ref, action, object }) =>
      object === null && action === 'update' && !(ref.kind === 'Deployment' && record.via === 'followers'),
  );
  const objects = earlier.flatMap(({ object }) => object ?? []);
  return ok({
    via: record.via,
    digest: digestOf(rolloutId),
    undoes: record.digest,
    objects: objects.filter((one, index) => objects.findIndex((other) => isSameObject('', one, other)) === index),
    migrations: [],
    merge: record.via === 'followers' ? onlyImages : applied,
    warnings: [
      ...warn(
        [...lost, ...record.changes.filter(({ action }) => action === 'delete')],
        'restore',
        'To restore the earlier content, release the earlier commit',
      ),
      ...warn(
        record.changes.filter(({ action }) => action === 'create'),
        'delete',
        'Delete what is no longer needed',
      ),
    ],
  });
};

const isUnreleased = (live: KubeObject): boolean => annotationOf(lastAppliedOf(live), CREATED_BY) !== undefined;

/** null: an ordinary rollback of stable alone. */
export const wantedOf = async (planning: Planning): Promise<Loaded<Wanted | null>> => {
  const { application, spec, namespace, stable } = planning;
  const helm = application.helm(namespace);
  if (helm !== null) return helm.ok ? readWantedChart(planning, helm.value) : helm;
  if (spec.command === 'rollback') {
    const record = recordOf(stable);
    if (record?.via !== 'helm') return record === null ? ok(null) : ofRecord(planning, record);
    const release = annotationOf(stable, 'meta.helm.sh/release-name') ?? 'RELEASE';
    const advice = `Add \`helm: upgrade ${release}\` to this step`;
    return problem([
      finding('rollback-needs-helm', 'helm', 'Helm made the last release, and this step has no `helm` input', advice),
    ]);
  }
  const source = await application.source(namespace);
  if (!source.ok) return source;
  return spec.application?.apply.length
    ? ok({ ...source.value, via: 'apply', merge: applied, isLeftOver: isUnreleased })
    : ofFollowers(planning, source.value);
};
