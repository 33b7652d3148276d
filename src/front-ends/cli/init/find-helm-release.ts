// Rebuilds the `helm upgrade` of an installed release. Helm only reads and renders here.
import { parseDocument } from 'yaml';
import { getImageRepository } from '../../../base/kube/image-name.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { quoteShellWord } from '../../../base/util/quote.ts';
import { asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { formatWorkflowExpression } from '../../../config/inputs/input-definition.ts';
import {
  createHelmClient,
  fetchHelmInputs,
  type HelmContext,
  type HelmRelease,
  parseHelmCommand,
  parseHelmRelease,
  runHelm,
  toYamlSafeJson,
} from '../../../releases/whole-release/helm.ts';
import { parseManifestFile } from '../../../releases/whole-release/manifests.ts';
import type { CliContext } from '../subcommand.ts';
import { findSameObject, listDistinctImages } from './app-images.ts';
import { type ChartIdentity, findChartArguments, readHelmJson } from './find-chart.ts';
import { placeHelmValues } from './find-values.ts';
import {
  findImageKeys,
  formatImageAssignments,
  type ImageKeys,
  listLikelyImageKeys,
  type RenderChart,
} from './helm-image-keys.ts';
import { flattenHelmValues } from './helm-values.ts';
import { printDiscoveredValue } from './print-discovery.ts';
import type { ReleaseSetup, RunningApp } from './release-setup.ts';
import { listRepositoryYamlFiles } from './repository-files.ts';
import type { StopReason } from './shared.ts';

interface InstalledRelease extends HelmRelease {
  readonly chart: ChartIdentity;
  readonly objects: readonly KubeObject[];
}

/** Unlike `--reuse-values`, this flag takes the defaults of the new chart. It needs Helm 3.14. */
const REUSE_FLAG = '--reset-then-reuse-values';

const createHelmContext = (app: RunningApp, line: string): Result<HelmContext, string> => {
  const command = parseHelmCommand(line, app.tools.env);
  if (!command.ok) return problem(command.problem.map(({ message }) => message).join('. '));
  app.secrets.addCommand(command.value);
  return ok({ ...app, command: command.value });
};

/** Includes the upgrade hooks, because a migration Job needs the new image too. */
const parseReleaseObjects = async (helm: HelmContext, release: HelmRelease): Promise<readonly KubeObject[] | null> => {
  const hooks = release.hooks.filter(({ events }) => String(events).includes('-upgrade'));
  const text = [release.manifest, ...hooks.map(({ manifest }) => manifest)].join('\n---\n');
  const objects = await parseManifestFile(helm, 'helm', 'the release', text, { mayRoundIntegers: true });
  return objects.ok ? objects.value : null;
};

const readInstalledRelease = async (helm: HelmContext): Promise<Result<InstalledRelease, string>> => {
  const client = createHelmClient(helm);
  const history = await client.readHistory();
  if (!history.ok) return problem(history.problem.message);
  const revision = history.value.findLast(({ wasLive }) => wasLive);
  if (revision === undefined) return problem(`Helm has no deployed revision of it in namespace ${helm.namespace}`);
  const release = await client.readRevision(revision.number);
  if (!release.ok) return problem(release.problem.message);
  const objects = await parseReleaseObjects(helm, release.value);
  const words = ['get', 'metadata', helm.command.releaseName, `--revision=${revision.number}`];
  const metadata = asRecord(await readHelmJson(helm, words));
  const [name, version] = [asString(metadata['chart']) ?? '', asString(metadata['version']) ?? ''];
  if (objects === null || ![name, version].every((text) => /^\w[\w.+-]*$/.test(text)))
    return problem('Cannot read its chart from Helm, which must be 3.13 or later');
  return ok({ ...release.value, objects, chart: { name, version } });
};

/** Secrets are left out, because charts often generate their content. */
const listChangedObjects = (installed: readonly KubeObject[], rendered: readonly KubeObject[]): readonly string[] => {
  const changed = [...installed, ...rendered].filter(
    (object) =>
      object.kind !== 'Secret' &&
      toCanonicalJson(findSameObject(installed, object)) !== toCanonicalJson(findSameObject(rendered, object)),
  );
  return [...new Set(changed.map(({ kind, metadata }) => `${kind}/${metadata.name}`))];
};

/** Renders the chart with the installed values, to compare it with the release and to find its image keys. */
const inspectChart = async (
  { run }: CliContext,
  helm: HelmContext,
  installed: InstalledRelease,
  image: string,
): Promise<Result<ImageKeys, string>> => {
  const inputs = await fetchHelmInputs(helm);
  if (!inputs.ok) return problem(inputs.problem.message);
  return helm.tools.withFolder(async (folder) => {
    const archive = folder.writeFile('chart.tgz', inputs.value.chartArchive);
    const render: RenderChart = async (assignments) => {
      if (run.cancelSignal.aborted) return null;
      const result = await runHelm(helm, folder, [
        'upgrade',
        helm.command.releaseName,
        archive,
        '--dry-run=server',
        '--output=json',
        `--values=${folder.writeSecret(toYamlSafeJson(installed.config))}`,
        ...assignments.map((assignment) => `--set-string=${assignment}`),
      ]);
      if (result.kind === 'failed' && assignments.length === 0) helm.logToolError('Helm', result.error);
      return result.kind === 'succeeded' ? parseReleaseObjects(helm, parseHelmRelease(result.stdout)) : null;
    };
    const rendered = await render([]);
    if (rendered === null) return problem("Helm cannot render the chart with the release's values");
    const changed = listChangedObjects(installed.objects, rendered);
    if (changed.length > 0)
      run.log.warning(
        `The chart differs from the installed release, so the first release also changes ${formatNameList(changed)}. If you use a post-renderer, pass your own command with --helm`,
      );

    const shown = await runHelm(helm, folder, ['show', 'values', archive]);
    const defaults = asRecord(shown.kind === 'succeeded' ? parseDocument(shown.stdout, { merge: true }).toJS() : null);
    const values = [installed.config, defaults].flatMap((map) => flattenHelmValues(map));
    const subcharts = installed.manifest.match(/(?<=^# Source: [\w.-]+\/charts\/)[\w-]+/gm) ?? [];
    return ok(await findImageKeys(render, installed.objects, listLikelyImageKeys(values, subcharts, image), image));
  });
};

export const discoverHelmRelease = async (
  cli: CliContext,
  app: RunningApp,
  releaseName: string,
): Promise<Result<ReleaseSetup, StopReason>> => {
  const helm = createHelmContext(app, `upgrade ${releaseName}`);
  if (!helm.ok) return helm;
  const installed = await readInstalledRelease(helm.value);
  if (!installed.ok) return installed;
  const { chart, objects, config } = installed.value;
  printDiscoveredValue(cli, 'Helm', `release ${releaseName}, chart ${chart.name} ${chart.version}`);

  const repositoryFiles = listRepositoryYamlFiles(cli);
  const chartWords = await findChartArguments(cli, helm.value, chart, repositoryFiles);
  if (!chartWords.ok) return chartWords;
  const chartText = chartWords.value.map(quoteShellWord).join(' ');
  printDiscoveredValue(cli, 'Chart', chartText);
  const helmWithChart = createHelmContext(app, `upgrade ${releaseName} ${chartText}`);
  if (!helmWithChart.ok) return helmWithChart;
  // After `kubectl set image`, the release has another tag than the Deployment.
  const releasedImages = listDistinctImages([findSameObject(objects, app.deployment) ?? app.deployment]);
  const image = releasedImages.find((other) => getImageRepository(other) === getImageRepository(app.image));
  const imageKeys = await inspectChart(cli, helmWithChart.value, installed.value, image ?? app.image);
  if (!imageKeys.ok) return imageKeys;
  const { keys, imageRepositories, acceptsDigest } = imageKeys.value;

  const values = placeHelmValues(cli, {
    namespace: app.namespace,
    releaseName,
    objects,
    repositoryFiles,
    installedValues: flattenHelmValues(config),
    imageKeys: keys.map(({ key }) => key),
  });
  if (!values.ok) return values;
  const { paths, newFiles, secretKeys } = values.value;
  printDiscoveredValue(cli, 'Values', paths.join(', ') || 'no file');

  const guesses = [...values.value.guesses];
  if (cli.options['chart'] === undefined) guesses.unshift('The chart was matched by its name. --chart overrides it');
  // A first install would lack the values that are reused.
  const reusesValues = secretKeys.length > 0;
  const lines = [
    reusesValues
      ? `upgrade ${releaseName} ${chartText} ${REUSE_FLAG}`
      : `upgrade --install ${releaseName} ${chartText}`,
    ...paths.map((path) => `-f ${quoteShellWord(path)}`),
    ...formatImageAssignments(keys, formatWorkflowExpression('github.sha')).map((pair) => `--set-string ${pair}`),
  ];
  return ok({
    inputs: { helm: lines.join('\n') },
    validationInputs: { helm: `upgrade ${releaseName} ${chartText} ${REUSE_FLAG}` },
    deployments: app.allDeployments.filter((live) => findSameObject(objects, live) !== null),
    imageRepositories,
    acceptsDigest,
    files: newFiles,
    guesses,
    ...(reusesValues && {
      comment: `${REUSE_FLAG} (Helm 3.14) keeps the credentials that are in no file.\nIt also keeps a value that you delete from a file, so set that to null instead.`,
    }),
  });
};
