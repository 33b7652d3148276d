import { createFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listWorkloadImages } from '../../../base/kube/workloads.ts';
import type { GeneratedDocument, PlannedMigration, WholeReleaseSpec } from '../../../base/model/whole-release.ts';
import { listChartDigestAliases } from '../../../base/stored/upgrade/chart-digests.ts';
import { asArray, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { findDocumentsWithGeneratedValues, restoreSavedDocumentsInHelmRelease } from '../helm/generated.ts';
import type { HelmRelease } from '../helm/release.ts';
import { isHookProtectedFromDeletion } from '../objects/retention.ts';
import {
  computeReleaseDigest,
  concatResultLists,
  parseManifestFile,
  type ReleaseSource,
  type RenderedChart,
  type ResultOrFindings,
  type SourceMigration,
  separateMigrationJobsFromObjects,
} from './manifests.ts';
import type { SourceReader } from './reader.ts';

type UnparsedChart = Omit<RenderedChart, 'hooks' | 'hasHookWithData' | 'images'>;

/** Helm runs hooks by weight, then by name: https://helm.sh/docs/topics/charts_hooks/ */
const compareHookOrder = (a: UnknownRecord, b: UnknownRecord): number => {
  const [nameA, nameB] = [String(a['name']), String(b['name'])];
  const byWeight = Number(a['weight'] ?? 0) - Number(b['weight'] ?? 0);
  return byWeight || Number(nameA > nameB) - Number(nameA < nameB);
};

const parseHelmHook = async (
  reader: SourceReader,
  hook: UnknownRecord,
  when: PlannedMigration['when'],
): Promise<ResultOrFindings<readonly SourceMigration[]>> => {
  const parsed = await parseManifestFile(
    reader,
    'helm',
    asString(hook['path']) ?? 'hook',
    asString(hook['manifest']) ?? '',
  );
  if (!parsed.ok) return parsed;
  const policies = asArray(hook['delete_policies']);
  const deleteOn = (['succeeded', 'failed'] as const).filter((result) => policies.includes(`hook-${result}`));
  const replaces = policies.length === 0 || policies.includes('before-hook-creation');
  return ok(parsed.value.map((object) => ({ object, origin: 'hook', when, replaces, deleteOn })));
};

const parseReleaseHooks = async (
  reader: SourceReader,
  { release, isInstall, skipsHooks }: UnparsedChart,
): Promise<ResultOrFindings<readonly SourceMigration[]>> => {
  if (skipsHooks) return ok([]);
  const verb = isInstall ? 'install' : 'upgrade';
  const parseHooksForEvent = (
    event: string,
    when: PlannedMigration['when'],
  ): readonly Promise<ResultOrFindings<readonly SourceMigration[]>>[] =>
    release.hooks
      .filter(({ events }) => asArray(events).includes(event))
      .toSorted(compareHookOrder)
      .map((hook) => parseHelmHook(reader, hook, when));
  return concatResultLists(
    await Promise.all([...parseHooksForEvent(`pre-${verb}`, 'before'), ...parseHooksForEvent(`post-${verb}`, 'after')]),
  );
};

export const readUpgradeHooks = async (
  reader: SourceReader,
  release: HelmRelease,
): Promise<readonly SourceMigration[]> => {
  const hooks = await parseReleaseHooks(reader, { release, isInstall: false, skipsHooks: false, generated: [] });
  return hooks.ok ? hooks.value : [];
};

/** Reads the hooks of all events, and skips those that cannot be parsed. */
export const readAllHooks = async (
  reader: SourceReader,
  { hooks }: HelmRelease,
): Promise<readonly SourceMigration[]> => {
  const parsed = await Promise.all(hooks.map((hook) => parseHelmHook(reader, hook, 'before')));
  return parsed.flatMap((result) => (result.ok ? result.value : []));
};

/** A rollback hook that cannot be parsed is skipped here, because Helm reports it when it runs the hook. */
export const readRollbackHooks = async (reader: SourceReader, release: HelmRelease): Promise<readonly KubeObject[]> => {
  const hooks = release.hooks.filter(({ events }) =>
    asArray(events).some((event) => String(event).endsWith('-rollback')),
  );
  return (await readAllHooks(reader, { ...release, hooks })).map(({ object }) => object);
};

/**
 * Parses a rendered chart, and decides whether Helm or the action runs its hooks.
 *
 * Pre-upgrade hooks must run once, before the canary, so the action runs them and passes `--no-hooks` to Helm. That
 * flag also skips the post-upgrade hooks, so the action runs those too. The action also takes over the hooks if a
 * hook's delete policy could make Helm delete data.
 */
const parseRenderedChart = async (
  reader: SourceReader,
  spec: WholeReleaseSpec,
  chart: UnparsedChart,
): Promise<ResultOrFindings<Omit<ReleaseSource, 'digest'> & { readonly chart: RenderedChart }>> => {
  const hooks = await parseReleaseHooks(reader, chart);
  if (!hooks.ok) return hooks;
  const objects = await parseManifestFile(reader, 'helm', 'the rendered chart', chart.release.manifest, {
    mayRoundIntegers: true,
  });
  if (!objects.ok) return objects;
  const hasHookWithData = hooks.value.some(({ object }) => isHookProtectedFromDeletion(object));
  const runsHooks = hasHookWithData || hooks.value.some(({ when }) => when === 'before');
  const splitResult = await separateMigrationJobsFromObjects(reader, spec, objects.value, {
    hooks: runsHooks ? hooks.value : [],
  });
  if (!splitResult.ok) return splitResult;
  const images = objects.value.flatMap(listWorkloadImages);
  return ok({ ...splitResult.value, chart: { ...chart, hooks: hooks.value, hasHookWithData, images } });
};

export const loadHelmChart = async (
  reader: SourceReader,
  spec: WholeReleaseSpec,
  helm: HelmClient,
  isInstall: boolean,
): Promise<ResultOrFindings<ReleaseSource>> => {
  const { unsetVariables, args, hasFlag } = helm.command;
  if (unsetVariables.length > 0) {
    const message = `The variable ${[...new Set(unsetVariables)].join(', ')} is not set`;
    const advice = 'Set it as an environment variable';
    return problem([createFinding('helm-arguments', { where: 'helm', message, advice })]);
  }
  const inputs = await helm.readInputs();
  if (!inputs.ok) return problem([inputs.problem]);
  const renderResult = await helm.render(isInstall);
  if (!renderResult.ok) return problem([renderResult.problem]);
  const release = renderResult.value;
  if (release === null)
    return ok({ objects: [], migrations: [], digest: computeReleaseDigest([args, inputs.value.digest]) });

  const parsed = await parseRenderedChart(reader, spec, {
    release,
    isInstall,
    skipsHooks: hasFlag('--no-hooks'),
    generated: [],
  });
  if (!parsed.ok) return parsed;
  const files = parsed.value.migrations.filter(({ origin }) => origin === 'file');
  const images = parsed.value.chart.images;
  return ok({
    ...parsed.value,
    digest: computeReleaseDigest([args, inputs.value.digest, images, files]),
    digestAliases: listChartDigestAliases({
      args,
      chart: release.chartContent,
      config: release.config,
      images,
      migrations: files,
    }),
  });
};

/** Renders the chart again, and detects the values that it generates anew on each render, such as random passwords. */
export const rerenderChartAndDetectGeneratedValues = async (
  reader: SourceReader,
  spec: WholeReleaseSpec,
  helm: HelmClient,
  isInstall: boolean,
  earlierSource: ReleaseSource,
): Promise<ResultOrFindings<ReleaseSource>> => {
  const loaded = await loadHelmChart(reader, spec, helm, isInstall);
  const chart = loaded.ok ? loaded.value.chart : undefined;
  if (!loaded.ok || chart === undefined) return loaded;
  if (earlierSource.chart !== undefined) {
    const differingDocuments = await findDocumentsWithGeneratedValues(
      reader.tools,
      chart.release,
      earlierSource.chart.release,
    );
    if (differingDocuments.length === 0) return loaded;
  }
  // The chart is rendered once more, because a difference from the earlier rendering may come from a change in the
  // cluster. Two renderings made back to back differ only in generated values, such as random passwords.
  const secondRender = await helm.render(isInstall);
  if (!secondRender.ok) return problem([secondRender.problem]);
  if (secondRender.value === null) return ok({ ...loaded.value, chart: { ...chart, generated: [] } });
  const generated = await findDocumentsWithGeneratedValues(reader.tools, chart.release, secondRender.value);
  return ok({ ...loaded.value, chart: { ...chart, generated } });
};

export const withSavedGeneratedChartValues = async (
  reader: SourceReader,
  spec: WholeReleaseSpec,
  source: ReleaseSource,
  generated: readonly GeneratedDocument[],
): Promise<ResultOrFindings<ReleaseSource>> => {
  if (source.chart === undefined) return ok(source);
  const release = await restoreSavedDocumentsInHelmRelease(reader.tools, source.chart.release, generated);
  if (release === source.chart.release) return ok({ ...source, chart: { ...source.chart, generated } });
  const parsed = await parseRenderedChart(reader, spec, { ...source.chart, release, generated });
  return parsed.ok ? ok({ ...source, ...parsed.value }) : parsed;
};
