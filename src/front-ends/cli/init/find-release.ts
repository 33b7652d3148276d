// Decides whether the workflow releases an image, a Helm chart or manifests.

import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { createLocalTools } from '../../../adapters/system/tools.ts';
import { stripImageTagAndDigest } from '../../../base/kube/image-name.ts';
import { type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { describeManagingTool, findManagingTool } from '../../../base/kube/owner.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { formatWorkflowExpression } from '../../../config/inputs/input-definition.ts';
import type { SourceReader } from '../../../releases/whole-release/manifests.ts';
import type { CliContext } from '../subcommand.ts';
import { hasCommitSha, replaceWorkflowExpressions } from '../workflow-steps.ts';
import { getImageTag } from './app-images.ts';
import { discoverHelmRelease } from './find-helm-release.ts';
import { discoverKustomization, readAppManifests, setUpManifestRelease } from './find-manifests.ts';
import {
  findGitOpsOwner,
  findHelmReleaseName,
  listMainImages,
  POD_TEMPLATE_PATHS,
  selectAppImage,
} from './find-workload.ts';
import type { ReleaseSetup, RunningApp } from './release-setup.ts';
import type { StopReason } from './shared.ts';

const NO_SETUP: ReleaseSetup = {
  inputs: {},
  deployments: [],
  imageRepositories: [],
  acceptsDigest: false,
  guesses: [],
};

const createSourceReader = ({ workspace, run, terminal }: CliContext, cluster: ConnectedCluster): SourceReader => {
  const { env, commandLinePaths = [], secrets } = run;
  const { exportKubeconfig } = cluster;
  return {
    secrets,
    tools: createLocalTools({ workspace, tempFolder: null, env, commandLinePaths: commandLinePaths, exportKubeconfig }),
    logToolError: (tool, error) => terminal.writeStderr(`${tool} failed: ${secrets.hideInToolError(error)}`, 'red'),
  };
};

const setUpImageRelease = (images: string): ReleaseSetup => {
  const imageRepositories = replaceWorkflowExpressions(images, 'tag')
    .split(/[\s,]+/)
    .map(stripImageTagAndDigest);
  const withTag = (tag: string): string => imageRepositories.map((repository) => `${repository}:${tag}`).join(',');
  return {
    ...NO_SETUP,
    inputs: { image: withTag(formatWorkflowExpression('github.sha')) },
    validationInputs: { image: withTag('next') },
    imageRepositories,
    acceptsDigest: true,
  };
};

const setUpGivenHelmCommand = ({ deployment, allDeployments, image }: RunningApp, helm: string): ReleaseSetup => {
  const release = findHelmReleaseName(deployment);
  return {
    ...NO_SETUP,
    inputs: { helm },
    validationInputs: { helm: replaceWorkflowExpressions(helm, getImageTag(image)) },
    deployments: allDeployments.filter((other) => release !== null && findHelmReleaseName(other) === release),
    imageRepositories: hasCommitSha(helm) ? [stripImageTagAndDigest(image)] : [],
  };
};

const setUpGivenManifests = async (cli: CliContext, app: RunningApp, apply: string): Promise<ReleaseSetup> => {
  const manifests = await readAppManifests(app, apply.split(/\s*[,\n]\s*/));
  if (manifests.ok) return setUpManifestRelease(cli, app, manifests.value);
  // An earlier step of the workflow may generate the files.
  cli.run.log.warning(manifests.problem);
  return NO_SETUP;
};

/** Falls back to a release of only the image, with a warning, if the chart or the kustomization is not found. */
const discoverDeployTool = async (cli: CliContext, app: RunningApp): Promise<Result<ReleaseSetup, StopReason>> => {
  const imageSetup = setUpImageRelease(app.image);
  const fallBack = (risk: string, advice: string): Result<ReleaseSetup, never> => {
    cli.run.log.warning(`${risk}\n${advice}`);
    return ok({ ...imageSetup, comment: risk });
  };
  const release = findHelmReleaseName(app.deployment);
  if (cli.options['chart'] !== undefined || cli.options['values'] !== undefined) {
    if (release === null) return problem('--chart and --values need a Deployment that `helm install` created');
    return discoverHelmRelease(cli, app, release);
  }
  // A copy of the values that another tool gives Helm would go stale, and the canary would run with old config.
  if (cli.run.inputs.values['until'] === 'verdict' || findGitOpsOwner(app.deployment) !== null) return ok(imageSetup);
  const owner = findManagingTool(app.deployment, POD_TEMPLATE_PATHS);
  if (release === null && owner !== null) {
    return fallBack(
      `The Deployment is managed by ${describeManagingTool(owner)}, which may undo a release of only the image.`,
      'See docs/guides/gitops.md for `until: verdict`',
    );
  }

  const setup = release === null ? await discoverKustomization(cli, app) : await discoverHelmRelease(cli, app, release);
  if (!setup.ok) {
    if (typeof setup.problem !== 'string') return setup;
    const command = release === null ? 'kubectl apply -k' : `helm upgrade ${release}`;
    const risk = `The workflow releases only the image, so the next \`${command}\` restores the old one.`;
    return fallBack(risk, `${setup.problem}\nThen run \`${cli.programName} init\` again with --force`);
  }
  if (setup.value !== null) return ok(setup.value);
  if (readLastAppliedConfig(app.deployment) === null) return ok(imageSetup);
  const guess = 'Only the image is released, and `kubectl apply` would undo that. --apply PATH releases your manifests';
  return ok({ ...imageSetup, guesses: [guess] });
};

export const discoverReleaseSetup = async (
  cli: CliContext,
  cluster: ConnectedCluster,
  deployment: KubeObject,
  allDeployments: readonly KubeObject[],
): Promise<Result<ReleaseSetup, StopReason>> => {
  const { values } = cli.run.inputs;
  const { image, helm, apply, manifest } = values;
  if (image !== undefined) return ok(setUpImageRelease(image));
  if (manifest !== undefined) return ok(NO_SETUP);
  const { namespace = cluster.defaultNamespace } = deployment.metadata;
  const [mainImage = ''] = listMainImages(deployment);
  const app = { ...createSourceReader(cli, cluster), namespace, deployment, allDeployments, image: mainImage };
  if (helm !== undefined) return ok(setUpGivenHelmCommand(app, helm));
  if (apply !== undefined) return ok(await setUpGivenManifests(cli, app, apply));

  // Without a terminal, the only answer would be `--image`, which turns a Helm release into a release of the image.
  const isFirstImageAssumed =
    !cli.terminal.isInteractive && findHelmReleaseName(deployment) !== null && values['until'] !== 'verdict';
  const appImage = isFirstImageAssumed ? ok(mainImage) : await selectAppImage(cli, deployment);
  if (!appImage.ok) return appImage;
  const needsImage = 'followers' in values || 'canary-deployment' in values || values['until'] === 'promotion';
  return needsImage
    ? ok(setUpImageRelease(appImage.value))
    : discoverDeployTool(cli, { ...app, image: appImage.value });
};
