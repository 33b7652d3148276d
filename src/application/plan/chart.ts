// Determines the desired objects of a Helm release, from the rendered chart or, for `command: rollback`, from an
// earlier revision.
import { type Finding, finding } from '../../findings/finding.ts';
import { type KubeObject, type ObjectRef, objectRef, SECRET } from '../../kube/objects/objects.ts';
import type { GeneratedDocument } from '../../rollout/model/application.ts';
import { inBatches } from '../../util/batches.ts';
import { canonical } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { Helm } from '../helm/client.ts';
import { ROLLS_BACK_ON_FAILURE } from '../helm/command.ts';
import { describeConflict, findConflicts } from '../helm/conflicts.ts';
import { parseDocument, withLiveValues } from '../helm/generated.ts';
import { findRollbackTarget, isPending, type Revision } from '../helm/history.ts';
import { selectLastingConflicts } from '../helm/ownership.ts';
import { describeUnblocking } from '../helm/recover.ts';
import type { HelmRelease } from '../helm/release.ts';
import { annotationOf, CREATED_BY } from '../objects/apply.ts';
import { threeWayMerge } from '../objects/merge.ts';
import { isMarkedKeep, isRetainedHook, selectRetained } from '../objects/retention.ts';
import { digestOf, type Loaded, type Source, withGuardedHooks } from '../source.ts';
import { formatDeleteCommands, formatNames } from '../tasks/early-objects.ts';
import { type Item, isSameObject, type Locate, placed } from './compare.ts';
import type { Planning, Wanted } from './planning.ts';
import type { Deletions } from './prune.ts';

export const pendingFinding = (
  { command: { release, storage } }: Helm,
  namespace: string,
  { number, status }: Revision,
): Finding =>
  finding(
    'helm-release-pending',
    'helm',
    `Revision ${number} of the Helm release ${release} is in ${status}`,
    `Wait for the other operation. ${describeUnblocking({ namespace, release, revision: number }, storage)}`,
  );

type RenderedSource = Source & Pick<Wanted, 'rendered' | 'warnings'> & { readonly rollbackTo?: number };

const loadRollbackRevision = async (
  { application, rolloutId }: Planning,
  helm: Helm,
  history: readonly Revision[],
): Promise<Loaded<RenderedSource>> => {
  const target = findRollbackTarget(history);
  if (target === undefined) {
    const message = `The Helm release ${helm.command.release} has no earlier successful revision`;
    return problem([
      finding('rollback-no-helm-revision', 'helm', message, 'Release the earlier version with `command: run`'),
    ]);
  }
  const revision = await application.revision(helm, target.number);
  if (!revision.ok) return revision;
  const { objects, release } = revision.value;
  return ok({ objects, migrations: [], digest: digestOf(rolloutId), rendered: release, rollbackTo: target.number });
};

/** True if a release that was rolled back created the object, and the deployed revision does not contain it. */
const isLeftOverFromRollback = (namespace: string, installed: readonly KubeObject[], live: KubeObject): boolean =>
  annotationOf(live, CREATED_BY) !== undefined && !installed.some((object) => isSameObject(namespace, object, live));

/**
 * Reuses the generated values of a Secret left by a rolled-back release, because that release's database was
 * initialised with that password.
 */
const renderChartForPlan = async (
  { application, namespace, signal }: Planning,
  helm: Helm,
  isInstall: boolean,
  installed: readonly KubeObject[],
): Promise<Loaded<RenderedSource>> => {
  const source = await application.renderForPlan(helm, namespace, isInstall);
  if (!source.ok || source.value.chart === undefined) return source;
  const warnings: Finding[] = [];
  const documents = await inBatches(source.value.chart.generated, async (document): Promise<GeneratedDocument> => {
    const secret = document.keys.length === 0 ? null : await parseDocument(application.tools, document.text);
    if (secret === null || !document.id.startsWith('object/')) return document;
    const ref = objectRef(SECRET, secret.metadata.namespace || namespace, secret.metadata.name);
    const live = await application.cluster.read(ref, signal);
    if (live.kind !== 'ok' || !isLeftOverFromRollback(namespace, installed, live.value)) return document;
    const message = `Secret ${ref.name} keeps the values that an earlier attempt generated for ${document.keys.join(', ')}. The next upgrade will generate new ones`;
    warnings.push(finding('helm-generated-value', 'helm', message, 'Make the chart keep them with `lookup`'));
    return withLiveValues(document, secret, live.value);
  });
  const pinnedSource = await application.useGenerated(documents);
  if (!pinnedSource.ok || pinnedSource.value.chart === undefined) return pinnedSource;
  return ok({ ...pinnedSource.value, rendered: pinnedSource.value.chart.release, warnings });
};

/**
 * The values count as content because Helm stores them, and a later `--reuse-values` may need one that no template
 * reads yet.
 */
const serializeReleaseContent = (release: HelmRelease | undefined): string =>
  canonical([release?.manifest, release?.hooks.map(({ manifest }) => manifest), release?.config]);

export const readWantedChart = async (planning: Planning, helm: Helm): Promise<Loaded<Wanted>> => {
  const { application, spec, namespace } = planning;
  const history = await helm.history();
  if (!history.ok) return problem([history.problem]);
  const latestRevision = history.value.at(-1);
  if (latestRevision !== undefined && isPending(latestRevision))
    return problem([pendingFinding(helm, namespace, latestRevision)]);
  const deployedRevision = history.value.findLast(({ status }) => status === 'deployed');
  const currentRevision =
    deployedRevision === undefined ? ok(null) : await application.revision(helm, deployedRevision.number);
  if (!currentRevision.ok) return currentRevision;
  const installed = currentRevision.value?.objects ?? [];
  const source =
    spec.command === 'rollback'
      ? await loadRollbackRevision(planning, helm, history.value)
      : await renderChartForPlan(planning, helm, latestRevision === undefined, installed);
  if (!source.ok) return source;

  // The rollback that `--atomic` triggers runs the deployed revision's hooks, and only `--no-hooks` prevents that.
  const mayLoseHook =
    helm.command.has(...ROLLS_BACK_ON_FAILURE) && currentRevision.value?.rollbackHooks.some(isRetainedHook);
  const desiredSource = mayLoseHook ? withGuardedHooks(source.value) : source.value;
  const { rendered, rollbackTo, chart } = desiredSource;
  const isUnchanged =
    latestRevision === deployedRevision &&
    rollbackTo === undefined &&
    rendered !== undefined &&
    serializeReleaseContent(rendered) === serializeReleaseContent(currentRevision.value?.release);
  return ok({
    ...desiredSource,
    via: 'helm',
    helm: {
      release: helm.command.release,
      revision: latestRevision?.number ?? 0,
      timeoutMs: helm.command.timeoutMs,
      ...(rollbackTo !== undefined && { rollbackTo }),
      ...(chart?.guardsHooks && latestRevision !== undefined && { guardsHooks: true }),
      ...(rendered?.isServerSide && { isServerSide: true }),
      ...(chart !== undefined && chart.generated.length > 0 && { hasGenerated: true }),
    },
    installed,
    wasServerSide: currentRevision.value?.release.isServerSide === true,
    isDue: !isUnchanged,
    isLeftOver: (live) => isLeftOverFromRollback(namespace, installed, live),
    merge: (desired, live) =>
      threeWayMerge(installed.find((object) => isSameObject(namespace, object, desired)) ?? {}, desired, live),
  });
};

/** Lists the objects of the deployed revision that Helm will delete. A rollback keeps objects that may hold data. */
export const planHelmDeletions = async (
  { application, namespace, signal }: Planning,
  { installed = [], objects, migrations, helm }: Wanted,
  locate: Locate,
): Promise<Deletions> => {
  const desiredObjects = [...objects, ...migrations.map(({ object }) => object)];
  const refs = installed
    .filter((object) => !desiredObjects.some((other) => isSameObject(namespace, object, other)))
    .flatMap((object) => locate(object) ?? []);
  const results = await inBatches(refs, async (ref) => ({ ref, answer: await application.cluster.read(ref, signal) }));
  const existingObjects = results.flatMap(({ answer }) => (answer.kind === 'ok' ? [answer.value] : []));
  const retainedObjects =
    helm?.rollbackTo === undefined ? existingObjects.filter(isMarkedKeep) : selectRetained(existingObjects);
  const deleted: ObjectRef[] = [];
  const keptRefs: ObjectRef[] = [];
  for (const { ref, answer } of results) {
    if (answer.kind === 'ok' && retainedObjects.includes(answer.value)) keptRefs.push(ref);
    else if (answer.kind !== 'missing') deleted.push(ref);
  }
  if (helm?.rollbackTo === undefined || keptRefs.length === 0) return { deleted, warnings: [] };
  const message = `The rollback does not delete ${formatNames(keptRefs)}, because data may be lost with them`;
  const advice = `If they are no longer needed, run:\n${formatDeleteCommands(keptRefs)}`;
  return { deleted, warnings: [finding('rollback-incomplete', 'command', message, advice)] };
};

export const checkConflicts = async (
  { application, namespace }: Planning,
  { helm: helmPlan, wasServerSide }: Wanted,
  items: readonly Item[],
): Promise<readonly Finding[]> => {
  const helm = application.helm(namespace);
  if (!helm?.ok || helmPlan?.isServerSide !== true) return [];
  const candidates = items.flatMap(({ ref, live, desired }) =>
    live === null ? [] : [{ ref, live, desired: placed(desired, ref) }],
  );
  const isMigrating = wasServerSide !== true || helmPlan.rollbackTo !== undefined;
  const findings: Finding[] = [];
  for (const { ref, live, conflicts } of await findConflicts(
    application.cluster,
    helm.value.command,
    namespace,
    candidates,
  )) {
    const remainingConflicts = selectLastingConflicts(live, conflicts, isMigrating);
    if (remainingConflicts.length > 0) findings.push(describeConflict(ref, remainingConflicts));
  }
  return findings;
};
