// Finds the kustomization that defines the Deployment, and builds the steps that set the image in manifests.
import { posix, relative, resolve, sep } from 'node:path';
import { getImageRepository, stripImageTagAndDigest } from '../../../base/kube/image-name.ts';
import { type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { listWorkloadImages, withWorkloadImages } from '../../../base/kube/workloads.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { listManifestObjects, loadManifests } from '../../../releases/whole-release/manifests.ts';
import type { CliContext } from '../subcommand.ts';
import { readYamlMap } from '../workflow-steps.ts';
import { findSameObject, isBuiltTogether, isStockImage } from './app-images.ts';
import { promptForChoice } from './choose.ts';
import { listMainImages } from './find-workload.ts';
import {
  formatKustomizeImageScript,
  formatSedImageScript,
  hasImageField,
  type ImageEdit,
  isPlainImageName,
} from './image-step.ts';
import { printDiscoveredValue } from './print-discovery.ts';
import type { ReleaseSetup, RunningApp } from './release-setup.ts';
import { listRepositoryYamlFiles } from './repository-files.ts';
import type { StopReason } from './shared.ts';

interface Manifests {
  readonly paths: readonly string[];
  readonly objects: readonly KubeObject[];
}

const MAX_BUILT_KUSTOMIZATIONS = 40;

export const readAppManifests = async (
  app: RunningApp,
  paths: readonly string[],
): Promise<Result<Manifests, string>> => {
  const spec = {
    helmArguments: null,
    applyPaths: paths,
    images: [],
    followers: null,
    migrations: [],
    pruneSelector: null,
  };
  const source = await loadManifests(app, spec);
  if (!source.ok) return problem(source.problem.map(({ message }) => message).join('. '));
  return ok({ paths, objects: listManifestObjects(source.value) });
};

const readKustomization = (workspace: string, folder: string): UnknownRecord => ({
  ...readYamlMap(workspace, `${folder}/kustomization.yml`, 'failsafe'),
  ...readYamlMap(workspace, `${folder}/kustomization.yaml`, 'failsafe'),
});

/** Compares the files with kubectl's last apply, apart from the images that the workflow sets. */
const differsFromLastApply = (app: RunningApp, objects: readonly KubeObject[], live: KubeObject): boolean => {
  const [desired, applied] = [findSameObject(objects, live), readLastAppliedConfig(live)];
  if (desired === null || applied === null) return false;
  const images = listWorkloadImages(live);
  const ownImages = images.filter(({ image }) => isBuiltTogether(app.image, image));
  return (
    toCanonicalJson(withWorkloadImages(desired, ownImages)['spec']) !==
    toCanonicalJson(withWorkloadImages(applied, images)['spec'])
  );
};

const listImageEdits = (app: RunningApp, objects: readonly KubeObject[]): readonly ImageEdit[] => {
  const edits = new Map<string, ImageEdit>();
  for (const live of app.allDeployments) {
    for (const { container, image } of listWorkloadImages(findSameObject(objects, live))) {
      const running = listWorkloadImages(live).find((entry) => entry.container === container)?.image;
      if (running === undefined || isStockImage(running) || !isBuiltTogether(app.image, running)) continue;
      const name = stripImageTagAndDigest(image);
      const isPlaceholder = getImageRepository(name) !== getImageRepository(running);
      edits.set(name, { name, repository: isPlaceholder ? stripImageTagAndDigest(running) : name });
    }
  }
  return [...edits.values()].filter(({ name, repository }) => isPlainImageName(name) && isPlainImageName(repository));
};

/** If the kustomization renames an image, `kustomize edit set image` must replace that entry, by its old name. */
const withKustomizationNames = (kustomization: UnknownRecord, edits: readonly ImageEdit[]): readonly ImageEdit[] =>
  edits.flatMap((edit) => {
    const names = asArray(kustomization['images'])
      .map(asRecord)
      .filter(({ name, newName = name }) => newName === edit.name)
      .map(({ name }) => asString(name) ?? '')
      .filter(isPlainImageName);
    return names.length === 0 ? [edit] : names.map((name) => ({ ...edit, name }));
  });

export const setUpManifestRelease = (cli: CliContext, app: RunningApp, { paths, objects }: Manifests): ReleaseSetup => {
  const edits = listImageEdits(app, objects);
  const imageSteps: UnknownRecord[] = [];
  const name = 'Set the image';
  for (const entry of paths.map(app.tools.loadManifests)) {
    if (entry.kind === 'kustomization' && edits.length > 0) {
      const folder = relative(cli.workspace, entry.folder).replaceAll(sep, '/') || '.';
      const run = formatKustomizeImageScript(withKustomizationNames(readKustomization(cli.workspace, folder), edits));
      imageSteps.push({ name, 'working-directory': folder, run });
    }
    if (entry.kind !== 'files') continue;
    for (const edit of edits) {
      const files = entry.files.filter(({ text }) => hasImageField(text, edit.name));
      const filePaths = files.map(({ path }) => path.replaceAll(sep, '/'));
      if (files.length > 0) imageSteps.push({ name, run: formatSedImageScript(edit, filePaths) });
    }
  }
  const deployments = app.allDeployments.filter((live) => findSameObject(objects, live) !== null);
  const changed = deployments.filter((live) => differsFromLastApply(app, objects, live));
  if (changed.length > 0)
    cli.run.log.warning(
      `The files differ from the running ${changed.map(({ metadata }) => metadata.name).join(', ')}, so the first release changes more than the app's image`,
    );
  const leftOut = app.allDeployments.filter(
    (live) => !deployments.includes(live) && listWorkloadImages(live).some(({ image }) => image === app.image),
  );
  if (leftOut.length > 0)
    cli.run.log.warning(
      `The files lack ${leftOut.map(({ metadata }) => metadata.name).join(', ')}, which would stay on the old image. A folder's subfolders need their own --apply`,
    );
  const imageRepositories = imageSteps.length === 0 ? [] : [...new Set(edits.map(({ repository }) => repository))];
  return {
    inputs: { apply: paths.join('\n') },
    deployments,
    imageRepositories,
    acceptsDigest: true,
    imageSteps,
    isConfigOnly: listMainImages(app.deployment).every(isStockImage),
    guesses: [],
  };
};

/** Folders that are named after the Deployment or its namespace come first. */
const listKustomizationFolders = (cli: CliContext, { namespace, deployment }: RunningApp): readonly string[] => {
  const rank = (path: string): number =>
    [deployment.metadata.name, namespace].filter((word) => path.includes(word)).length;
  return listRepositoryYamlFiles(cli)
    .filter((path) => /^kustomization\.ya?ml$/.test(posix.basename(path)))
    .map((path) => posix.dirname(path))
    .filter((folder) => {
      const kustomization = readKustomization(cli.workspace, folder);
      return kustomization['kind'] !== 'Component' && (kustomization['namespace'] ?? namespace) === namespace;
    })
    .toSorted((a, b) => rank(b) - rank(a));
};

/** Returns null if no kustomization has the Deployment. */
export const discoverKustomization = async (
  cli: CliContext,
  app: RunningApp,
): Promise<Result<ReleaseSetup | null, StopReason>> => {
  const folders = listKustomizationFolders(cli, app);
  const quietApp = { ...app, logToolError: () => undefined };
  const builds = await mapConcurrently(folders.slice(0, MAX_BUILT_KUSTOMIZATIONS), (folder) =>
    readAppManifests(quietApp, [folder]),
  );
  const skipped = folders.filter((_, index) => builds[index]?.ok !== true);
  let matches = builds
    .flatMap((build) => (build.ok ? [build.value] : []))
    .filter(({ objects }) => findSameObject(objects, app.deployment) !== null);

  const isAsApplied = ({ objects }: Manifests): boolean => !differsFromLastApply(app, objects, app.deployment);
  const staysInNamespace = ({ objects }: Manifests): boolean =>
    objects.every(({ metadata }) => (metadata.namespace ?? app.namespace) === app.namespace);
  const namesNamespace = ({ objects }: Manifests): boolean =>
    findSameObject(objects, app.deployment)?.metadata.namespace === app.namespace;
  for (const isBetter of [staysInNamespace, namesNamespace, isAsApplied])
    if (matches.some(isBetter)) matches = matches.filter(isBetter);
  // The base of an overlay that failed to build has the Deployment too, but releasing it would drop the overlay.
  if (skipped.length > 0 && !matches.some((match) => isAsApplied(match) || namesNamespace(match)))
    return problem(`Could not check the kustomization ${skipped[0]}. If it has this app, name it with --apply`);

  const [first, ...others] = matches.map((value) => {
    const label = relative('.', resolve(cli.workspace, ...value.paths)) || '.';
    return { value, label, flags: `--apply ${label}` };
  });
  if (first === undefined) return ok(null);
  const choice = await promptForChoice(cli, 'kustomization', [first, ...others]);
  if (!choice.ok) return choice;
  const [folder = ''] = choice.value.paths;
  if (!staysInNamespace(choice.value))
    return problem(`${folder} also has objects of other namespaces. Name only this app's files with --apply`);
  printDiscoveredValue(cli, 'Kustomize', folder);
  const guess = `${folder} is the kustomization that best matches the running Deployment. --apply overrides it`;
  return ok({ ...setUpManifestRelease(cli, app, choice.value), guesses: others.length === 0 ? [guess] : [] });
};
