// The objects that a release wants, from a chart, from manifests, from `followers`, or from the release before.
import { type Finding, finding } from '../../findings/finding.ts';
import {
  CONFIG_MAP,
  type KubeObject,
  listRef,
  type ObjectRef,
  objectRef,
  type ResourceKind,
  refText,
  SECRET,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { PlannedApplication, ReleaseRecord } from '../../rollout/model/application.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { inBatches } from '../../util/batches.ts';
import { ok, problem } from '../../util/units.ts';
import type { Application } from '../application.ts';
import { type Helm, isPending, type Revision } from '../helm/client.ts';
import { annotationOf, applied, lastAppliedOf, previousOf } from '../objects/apply.ts';
import { threeWayMerge } from '../objects/merge.ts';
import { recordOf } from '../objects/record.ts';
import { FOLLOWER_KINDS, imagesOf, matchingImages, withImages } from '../objects/workloads.ts';
import { digestOf, type Loaded, objectsIn, type Source } from '../source.ts';

export interface Planning {
  readonly application: Application;
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  /** null: it does not exist. */
  readonly stable: KubeObject | null;
  readonly signal: AbortSignal;
}

export interface Wanted extends Source, Pick<PlannedApplication, 'via' | 'undoes' | 'helm' | 'isFirst'> {
  /** The object as it will be, before the API server fills in defaults. */
  readonly merge: (desired: KubeObject, live: KubeObject) => KubeObject;
  /** The objects of the current Helm revision. Helm deletes those that the new one lacks. */
  readonly installed?: readonly KubeObject[];
  /** It is a release even if no object changes. */
  readonly isDue?: boolean;
  readonly warnings?: readonly Finding[];
}

export const isSameObject =
  (namespace: string) =>
  (one: KubeObject, other: KubeObject): boolean =>
    one.kind === other.kind &&
    one.metadata.name === other.metadata.name &&
    (one.metadata.namespace || namespace) === (other.metadata.namespace || namespace);

export const pendingFinding = (
  { command: { release } }: Helm,
  namespace: string,
  { number, status }: Revision,
): Finding =>
  finding(
    'helm-release-pending',
    'helm',
    `Revision ${number} of the Helm release ${release} is in ${status}`,
    `Wait for the other operation. If it was interrupted, run \`helm rollback ${release} ${Math.max(1, number - 1)} --namespace ${namespace}\``,
  );

const ofChart = async ({ application, spec, namespace, rolloutId }: Planning, helm: Helm): Promise<Loaded<Wanted>> => {
  const history = await helm.history();
  if (!history.ok) return problem([history.problem]);
  const latest = history.value.at(-1);
  if (latest !== undefined && isPending(latest)) return problem([pendingFinding(helm, namespace, latest)]);
  const deployed = history.value.findLast(({ status }) => status === 'deployed');
  const current = deployed === undefined ? ok(null) : await helm.revision(deployed.number);
  if (!current.ok) return problem([current.problem]);
  const installed = await objectsIn(application.tools, 'helm', 'the installed release', current.value?.manifest ?? '');
  if (!installed.ok) return installed;
  const source =
    spec.command === 'rollback'
      ? await earlierRevision(application, helm, history.value, rolloutId)
      : await application.source(namespace, latest === undefined);
  if (!source.ok) return source;
  const { rendered, rollbackTo } = { rollbackTo: undefined, ...source.value };
  const textOf = (release: typeof rendered | null): string =>
    JSON.stringify([release?.manifest, release?.hooks.map(({ manifest }) => manifest)]);
  return ok({
    ...source.value,
    via: 'helm',
    helm: {
      release: helm.command.release,
      revision: latest?.number ?? 0,
      ...(rollbackTo !== undefined && { rollbackTo }),
    },
    installed: installed.value,
    isDue:
      latest !== deployed ||
      rollbackTo !== undefined ||
      rendered === undefined ||
      textOf(rendered) !== textOf(current.value),
    merge: (desired, live) =>
      threeWayMerge(installed.value.find((one) => isSameObject(namespace)(one, desired)) ?? {}, desired, live),
  });
};

/** The last good revision before the current one. A revision that the current one restored has the same content. */
const earlierRevision = async (
  application: Application,
  helm: Helm,
  history: readonly Revision[],
  rolloutId: string,
): Promise<Loaded<Source & { readonly rollbackTo: number }>> => {
  const isGood = ({ status, number }: Revision): boolean =>
    (status === 'superseded' || status === 'deployed') && number !== history.at(-1)?.restores;
  const earlier = history.slice(0, -1).findLast(isGood);
  if (earlier === undefined) {
    const message = `The Helm release ${helm.command.release} has no earlier successful revision`;
    return problem([
      finding('rollback-no-helm-revision', 'helm', message, 'Release the earlier version with `command: run`'),
    ]);
  }
  const release = await helm.revision(earlier.number);
  if (!release.ok) return problem([release.problem]);
  const objects = await objectsIn(application.tools, 'helm', `revision ${earlier.number}`, release.value.manifest);
  if (!objects.ok) return objects;
  return ok({
    objects: objects.value,
    migrations: [],
    digest: digestOf(rolloutId),
    rendered: release.value,
    rollbackTo: earlier.number,
  });
};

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
  { application: { cluster }, rolloutId, signal }: Planning,
  record: ReleaseRecord,
): Promise<Loaded<Wanted>> => {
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
        : (previousOf(answer.value, record.digest) ?? (action === 'restart' ? lastAppliedOf(answer.value) : null)),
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
    objects: objects.filter((one, index) => objects.findIndex((other) => isSameObject('')(one, other)) === index),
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

/** null: an ordinary rollback of stable alone. */
export const wantedOf = async (planning: Planning): Promise<Loaded<Wanted | null>> => {
  const { application, spec, namespace, stable } = planning;
  const helm = application.helm(namespace);
  if (helm !== null) return helm.ok ? ofChart(planning, helm.value) : helm;
  if (spec.command === 'rollback') {
    const record = recordOf(stable);
    if (record?.via !== 'helm') return record === null ? ok(null) : ofRecord(planning, record);
    const release = annotationOf(stable, 'meta.helm.sh/release-name') ?? 'RELEASE';
    const advice = `Add \`helm: upgrade ${release}\` to this step, or run \`helm rollback ${release} --namespace ${namespace}\``;
    return problem([
      finding('rollback-needs-helm', 'helm', 'Helm made the last release, and this step has no `helm` input', advice),
    ]);
  }
  const source = await application.source(namespace);
  if (!source.ok) return source;
  return spec.application?.apply.length
    ? ok({ ...source.value, via: 'apply', merge: applied })
    : ofFollowers(planning, source.value);
};

// --- prune --------------------------------------------------------------------

const PRUNED: readonly ResourceKind[] = [
  CONFIG_MAP,
  SECRET,
  SERVICE,
  ...FOLLOWER_KINDS,
  { apiVersion: 'batch/v1', kind: 'Job', plural: 'jobs' },
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' },
];

/** Applied objects of the namespace with these labels that the files no longer have. Never a volume claim, which holds data. */
export const prunable = async (
  { application: { cluster, spec }, namespace, signal }: Planning,
  kept: readonly ObjectRef[],
): Promise<Loaded<readonly { readonly ref: ObjectRef; readonly live: KubeObject }[]>> => {
  const selector = spec?.prune ?? null;
  if (selector === null) return ok([]);
  const own = kept.filter((ref) => ref.namespace === namespace && ref.kind !== 'PersistentVolumeClaim');
  const kinds = new Map(
    [...PRUNED, ...own].map(({ apiVersion, kind, plural }) => [kind, { apiVersion, kind, plural }]),
  );
  const lists = await inBatches([...kinds.values()], async (kind) => ({
    kind,
    answer: await cluster.list(listRef(kind, namespace, selector), signal),
  }));
  const failed = lists.flatMap(({ kind, answer }) =>
    answer.kind === 'ok' || answer.kind === 'missing'
      ? []
      : [problemFinding(answer, `prune: ${kind.plural}`, cluster.server)],
  );
  if (failed.length > 0) return problem(failed);
  const isOld = (one: KubeObject): boolean =>
    lastAppliedOf(one) !== null &&
    (one.metadata.ownerReferences ?? []).length === 0 &&
    !own.some(({ kind, name }) => kind === one.kind && name === one.metadata.name);
  return ok(
    lists.flatMap(({ kind, answer }) =>
      (answer.kind === 'ok' ? answer.value : [])
        .filter(isOld)
        .map((live) => ({ ref: objectRef(kind, namespace, live.metadata.name), live })),
    ),
  );
};
