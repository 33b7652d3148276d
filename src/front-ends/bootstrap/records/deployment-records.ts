import { describeGitHubProblem, type GitHubClient, type GitHubProblem } from '../../../adapters/github/client.ts';
import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { getImageRepository, isSameImage } from '../../../base/kube/image-name.ts';
import type { RunOutcome } from '../../../base/model/outcome.ts';
import type { RunInfo } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { Reporter } from '../../../base/ports/reporter.ts';
import type { FrontEndLog } from '../invocation.ts';
import { type RunningImage, readStableRunningImages, type WorkloadRef } from './running-images.ts';

type DeploymentSite = Pick<RunInfo, 'repository' | 'cluster' | 'environment' | 'recordsDeployment'>;

export interface RecordOptions {
  readonly client: GitHubClient | null;
  /** Returns the cluster connection, or null if the cluster was not reached. */
  readonly getCluster: () => Cluster | null;
  /**
   * The repository, cluster and environment from this run's inputs. The values saved when a rollout started take
   * precedence.
   */
  readonly deploymentSite: DeploymentSite;
  readonly isKnative: boolean;
  /** True if the workflow runs on GitHub Enterprise Server. */
  readonly isEnterpriseServer: boolean;
  readonly log: FrontEndLog;
}

interface FinishedRelease extends WorkloadRef {
  readonly deploymentSite: DeploymentSite;
  /**
   * Returns true for a container that was part of the release. Sidecars are not recorded, because their images belong
   * to other projects.
   */
  readonly isReleased: (running: RunningImage) => boolean;
}

const getReleaseFromRollout = (
  { phase, plan: { target, run, controller } }: Rollout,
  { deploymentSite }: RecordOptions,
): FinishedRelease | null => {
  if (phase !== 'promoted' && phase !== 'rolled-back') return null;
  return {
    namespace: target.namespace,
    deployment: target.deployment,
    isKnative: target.revisions !== undefined,
    hasNoExternalController: controller === undefined,
    deploymentSite: { ...deploymentSite, ...run },
    isReleased: ({ container }) => target.images.some((change) => change.container === container),
  };
};

/**
 * Returns the release to record in GitHub for a first release, or for a run that finds nothing to change. Because of
 * the latter, re-running a job writes a deployment record that failed earlier.
 */
const getFirstOrUnchangedReleaseToRecord = (
  outcome: RunOutcome,
  { deploymentSite, isKnative }: RecordOptions,
): FinishedRelease | null => {
  if (outcome.kind !== 'unchanged' && !(outcome.kind === 'first-release' && outcome.status === 'promoted')) return null;
  const { namespace, deployment, images } = outcome.subject;
  if (namespace === null) return null;
  const isReleased = ({ image }: RunningImage): boolean =>
    images.some((releasedImage) => isSameImage(releasedImage, image));
  return { namespace, deployment, isKnative, hasNoExternalController: false, deploymentSite, isReleased };
};

/**
 * Builds the request for a GitHub deployment record, which replaces any record with the same environment, cluster and
 * name. Fields and lengths follow @octokit/openapi 23.0.2, orgs/create-artifact-deployment-record. The name has the
 * format that GitHub's own controller uses (github/deployment-tracker 1a3f2f4, README.md).
 */
const buildDeploymentRecord = (
  { namespace, deployment, deploymentSite }: FinishedRelease,
  { container, image, digest }: RunningImage,
): Readonly<Record<string, unknown>> => {
  const [org, repository] = (deploymentSite.repository ?? '').split('/');
  const tag = /:([^:/]+)$/.exec(image.replace(/@.*/, ''))?.[1];
  return {
    org,
    name: getImageRepository(image),
    digest,
    ...(tag === undefined ? {} : { version: tag.slice(0, 100) }),
    status: 'deployed',
    logical_environment: deploymentSite.environment,
    ...(deploymentSite.cluster === undefined ? {} : { cluster: deploymentSite.cluster }),
    deployment_name: truncateNameWithHash(`${namespace}/${deployment}/${container}`, 256),
    github_repository: repository,
  };
};

/**
 * Explains why GitHub rejected a deployment record. GitHub also returns 404 for an image that it does not know
 * (github/deployment-tracker 1a3f2f4, pkg/deploymentrecord/client.go). The API descriptions of Enterprise Server 3.17
 * to 3.19 lack the endpoint. It is still tried there, because a later version may have it.
 */
const describeDeploymentRecordError = (problem: GitHubProblem, isEnterpriseServer: boolean): string => {
  if (problem.kind !== 'not-found') return describeGitHubProblem(problem, 'artifact-metadata: write');
  const responseText = `GitHub returned 404 (${problem.message})`;
  return isEnterpriseServer
    ? `${responseText}. GitHub Enterprise Server up to 3.19 has no deployment records, so remove \`deployment-record\`. A later version needs a repository owned by an organisation, and may need an attestation of the image`
    : `${responseText}. Deployment records need a repository owned by an organisation, and may need an attestation of the image`;
};

/** The timeout for reading stable's images is short, so that it fits in the grace period of a cancelled job. */
const CLUSTER_READ_TIMEOUT_MS = 4_000;

const sendDeploymentRecords = async (
  release: FinishedRelease | null,
  { client, getCluster, isEnterpriseServer, log }: RecordOptions,
): Promise<void> => {
  const connectedCluster = getCluster();
  if (release?.deploymentSite.recordsDeployment !== true || connectedCluster === null) return;
  const warnOfFailure = (reason: string): void =>
    log.warning(
      `Could not write the deployment record of ${release.namespace}/${release.deployment}: ${reason}. The rollout is not affected.`,
    );
  if (client === null || release.deploymentSite.repository === null) return warnOfFailure('it needs `github-token`');
  const result = await readStableRunningImages(connectedCluster, release, AbortSignal.timeout(CLUSTER_READ_TIMEOUT_MS));
  if (result.kind !== 'ok') return warnOfFailure(`its images could not be read (${result.message})`);
  const sendRecord = async (runningImage: RunningImage): Promise<void> => {
    if (runningImage.digest === null)
      return warnOfFailure(`no node reports the digest of ${runningImage.image}. Release it as \`IMAGE@sha256:…\``);
    const response = await client.call(
      'POST /orgs/{org}/artifacts/metadata/deployment-record',
      buildDeploymentRecord(release, runningImage),
    );
    if (!response.ok) return warnOfFailure(describeDeploymentRecordError(response.problem, isEnterpriseServer));
    log.headline(
      `Deployment record: ${release.deploymentSite.environment} runs ${getImageRepository(runningImage.image)}@${runningImage.digest}`,
    );
  };
  await Promise.all(result.value.filter(release.isReleased).map(sendRecord));
};

/**
 * Creates the reporter that writes GitHub deployment records for each rollout that this job finishes. The `sweep`
 * command may finish several rollouts.
 */
export const createDeploymentRecordReporter = (options: RecordOptions): Reporter => {
  const records = new Map<string, Promise<void>>();
  const startRecording = (rollout: Rollout): void => {
    const release = getReleaseFromRollout(rollout, options);
    const id = rollout.plan.target.rolloutId;
    if (release === null || records.has(id)) return;
    const pendingRecord = sendDeploymentRecords(release, options);
    // This handler only prevents an unhandled rejection. `conclude` awaits the same promise later, and surfaces the
    // error.
    pendingRecord.catch(() => undefined);
    records.set(id, pendingRecord);
  };
  return {
    name: 'deployment record',
    report: async (rollout) => startRecording(rollout),
    conclude: async (outcome) => {
      if (outcome.kind === 'finished') startRecording(outcome.rollout);
      await Promise.all([
        ...records.values(),
        sendDeploymentRecords(getFirstOrUnchangedReleaseToRecord(outcome, options), options),
      ]);
    },
  };
};
