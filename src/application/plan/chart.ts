// The objects that a Helm release wants: those of the rendered chart, or for `command: rollback` of an earlier revision.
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

type Rendered = Source & Pick<Wanted, 'rendered' | 'warnings'> & { readonly rollbackTo?: number };

const readRollbackTarget = async (
  { application, rolloutId }: Planning,
  helm: Helm,
  history: readonly Revision[],
): Promise<Loaded<Rendered>> => {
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

/** Whether a release that was rolled back created the object, and no deployed revision has it. */
const isLeftOver = (namespace: string, installed: readonly KubeObject[], live: KubeObject): boolean =>
  annotationOf(live, CREATED_BY) !== undefined && !installed.some((object) => isSameObject(namespace, object, live));

/** The database of a release that was rolled back has been set up with the password that was generated then. */
const renderChart = async (
  { application, namespace, signal }: Planning,
  helm: Helm,
  isInstall: boolean,
  installed: readonly KubeObject[],
): Promise<Loaded<Rendered>> => {
  const source = await application.renderForPlan(helm, namespace, isInstall);
  if (!source.ok || source.value.chart === undefined) return source;
  const warnings: Finding[] = [];
  const documents = await inBatches(source.value.chart.generated, async (document): Promise<GeneratedDocument> => {
    const secret = document.keys.length === 0 ? null : await parseDocument(application.tools, document.text);
    if (secret === null || !document.id.startsWith('object/')) return document;
    const ref = objectRef(SECRET, secret.metadata.namespace || namespace, secret.metadata.name);
    const live = await application.cluster.read(ref, signal);
    if (live.kind !== 'ok' || !isLeftOver(namespace, installed, live.value)) return document;
    const message = `Secret ${ref.name} keeps the values that an earlier attempt generated for ${document.keys.join(', ')}. The next upgrade will generate new ones`;
    warnings.push(finding('helm-generated-value', 'helm', message, 'Make the chart keep them with `lookup`'));
    return withLiveValues(document, secret, live.value);
  });
  const pinned = await application.useGenerated(documents);
  if (!pinned.ok || pinned.value.chart === undefined) return pinned;
  return ok({ ...pinned.value, rendered: pinned.value.chart.release, warnings });
};

/** Helm stores the values too, and a later `--reuse-values` needs one that no template reads yet. */
const describeContent = (release: HelmRelease | undefined): string =>
  canonical([release?.manifest, release?.hooks.map(({ manifest }) => manifest), release?.config]);

export const readWantedChart = async (planning: Planning, helm: Helm): Promise<Loaded<Wanted>> => {
  const { application, spec, namespace } = planning;
  const history = await helm.history();
  if (!history.ok) return problem([history.problem]);
  const latest = history.value.at(-1);
  if (latest !== undefined && isPending(latest)) return problem([pendingFinding(helm, namespace, latest)]);
  const deployed = history.value.findLast(({ status }) => status === 'deployed');
  const current = deployed === undefined ? ok(null) : await application.revision(helm, deployed.number);
  if (!current.ok) return current;
  const installed = current.value?.objects ?? [];
  const source =
    spec.command === 'rollback'
      ? await readRollbackTarget(planning, helm, history.value)
      : await renderChart(planning, helm, latest === undefined, installed);
  if (!source.ok) return source;

  // The rollback of `--atomic` runs the hooks of the deployed revision, and only `--no-hooks` stops it.
  const mayLoseHook = helm.command.has(...ROLLS_BACK_ON_FAILURE) && current.value?.rollbackHooks.some(isRetainedHook);
  const wanted = mayLoseHook ? withGuardedHooks(source.value) : source.value;
  const { rendered, rollbackTo, chart } = wanted;
  const isUnchanged =
    latest === deployed &&
    rollbackTo === undefined &&
    rendered !== undefined &&
    describeContent(rendered) === describeContent(current.value?.release);
  return ok({
    ...wanted,
    via: 'helm',
    helm: {
      release: helm.command.release,
      revision: latest?.number ?? 0,
      timeoutMs: helm.command.timeoutMs,
      ...(rollbackTo !== undefined && { rollbackTo }),
      ...(chart?.guardsHooks && latest !== undefined && { guardsHooks: true }),
      ...(rendered?.isServerSide && { isServerSide: true }),
      ...(chart !== undefined && chart.generated.length > 0 && { hasGenerated: true }),
    },
    installed,
    wasServerSide: current.value?.release.isServerSide === true,
    isDue: !isUnchanged,
    isLeftOver: (live) => isLeftOver(namespace, installed, live),
    merge: (desired, live) =>
      threeWayMerge(installed.find((object) => isSameObject(namespace, object, desired)) ?? {}, desired, live),
  });
};

/** The objects of the deployed revision that Helm will delete. A rollback keeps those that may hold data. */
export const planHelmDeletions = async (
  { application, namespace, signal }: Planning,
  { installed = [], objects, migrations, helm }: Wanted,
  locate: Locate,
): Promise<Deletions> => {
  const wanted = [...objects, ...migrations.map(({ object }) => object)];
  const refs = installed
    .filter((object) => !wanted.some((other) => isSameObject(namespace, object, other)))
    .flatMap((object) => locate(object) ?? []);
  const answers = await inBatches(refs, async (ref) => ({ ref, answer: await application.cluster.read(ref, signal) }));
  const existing = answers.flatMap(({ answer }) => (answer.kind === 'ok' ? [answer.value] : []));
  const retained = helm?.rollbackTo === undefined ? existing.filter(isMarkedKeep) : selectRetained(existing);
  const deleted: ObjectRef[] = [];
  const kept: ObjectRef[] = [];
  for (const { ref, answer } of answers) {
    if (answer.kind === 'ok' && retained.includes(answer.value)) kept.push(ref);
    else if (answer.kind !== 'missing') deleted.push(ref);
  }
  if (helm?.rollbackTo === undefined || kept.length === 0) return { deleted, warnings: [] };
  const message = `The rollback does not delete ${formatNames(kept)}, because data may be lost with them`;
  const advice = `If they are no longer needed, run:\n${formatDeleteCommands(kept)}`;
  return { deleted, warnings: [finding('rollback-incomplete', 'command', message, advice)] };
};

export const checkConflicts = async (
  { application, namespace }: Planning,
  { helm: planned, wasServerSide }: Wanted,
  items: readonly Item[],
): Promise<readonly Finding[]> => {
  const helm = application.helm(namespace);
  if (!helm?.ok || planned?.isServerSide !== true) return [];
  const candidates = items.flatMap(({ ref, live, desired }) =>
    live === null ? [] : [{ ref, live, desired: placed(desired, ref) }],
  );
  const isMigrating = wasServerSide !== true || planned.rollbackTo !== undefined;
  const findings: Finding[] = [];
  for (const { ref, live, conflicts } of await findConflicts(
    application.cluster,
    helm.value.command,
    namespace,
    candidates,
  )) {
    const lasting = selectLastingConflicts(live, conflicts, isMigrating);
    if (lasting.length > 0) findings.push(describeConflict(ref, lasting));
  }
  return findings;
};
