import { problemText } from '../../github/api-errors.ts';
import type { GitHubClient, GitHubProblem } from '../../github/client.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { isSameImage, repositoryOf } from '../../kube/objects/image-name.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Reporter } from '../../ports/reporter.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import type { Run } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { type Running, readRunning, type Workload } from './running-version.ts';

type Place = Pick<Run, 'repository' | 'cluster' | 'environment' | 'isRecorded'>;

export interface RecordOptions {
  readonly client: GitHubClient | null;
  /** null: it was not reached. */
  readonly cluster: () => Cluster | null;
  /** As this run's inputs have it. What a rollout was begun with counts first. */
  readonly place: Place;
  readonly isKnative: boolean;
  /** GitHub Enterprise Server. */
  readonly isServer: boolean;
  readonly info: (text: string) => void;
  readonly warn: (text: string) => void;
}

interface Ended extends Workload {
  readonly place: Place;
  /** Sidecars are others' artifacts. */
  readonly isReleased: (running: Running) => boolean;
}

const ofRollout = ({ phase, plan: { target, run, engine } }: Rollout, { place }: RecordOptions): Ended | null =>
  phase === 'promoted' || phase === 'rolled-back'
    ? {
        namespace: target.namespace,
        deployment: target.deployment,
        isKnative: target.succeeds !== undefined,
        isOwn: engine === undefined,
        place: { ...place, ...run },
        isReleased: ({ container }) => target.images.some((one) => one.container === container),
      }
    : null;

/** A run that finds nothing to do records too: so a record that failed is made up for by running the job again. */
const withoutRollout = (outcome: Outcome, { place, isKnative }: RecordOptions): Ended | null => {
  if (outcome.kind !== 'unchanged' && !(outcome.kind === 'first-release' && outcome.status === 'promoted')) return null;
  const { namespace, deployment, images } = outcome.subject;
  const isReleased = ({ image }: Running): boolean => images.some((one) => isSameImage(one, image));
  return namespace === null ? null : { namespace, deployment, isKnative, isOwn: false, place, isReleased };
};

/**
 * Fields and lengths: @octokit/openapi 23.0.2, orgs/create-artifact-deployment-record. A record replaces the one of the same
 * environment, cluster and name. The name is that of GitHub's own controller (github/deployment-tracker 1a3f2f4, README.md).
 */
const recordOf = (
  { namespace, deployment, place }: Ended,
  { container, image, digest }: Running,
): Readonly<Record<string, unknown>> => {
  const [org, repository] = (place.repository ?? '').split('/');
  const tag = /:([^:/]+)$/.exec(image.replace(/@.*/, ''))?.[1];
  return {
    org,
    name: repositoryOf(image),
    digest,
    ...(tag === undefined ? {} : { version: tag.slice(0, 100) }),
    status: 'deployed',
    logical_environment: place.environment,
    ...(place.cluster === undefined ? {} : { cluster: place.cluster }),
    deployment_name: fitName(`${namespace}/${deployment}/${container}`, 256),
    github_repository: repository,
  };
};

/**
 * 404 is the answer for an image that GitHub does not know too: github/deployment-tracker 1a3f2f4, pkg/deploymentrecord/client.go.
 * The route is not in the API descriptions of Enterprise Server 3.17 to 3.19. It is tried, because a later one may have it.
 */
const whyNot = (problem: GitHubProblem, isServer: boolean): string => {
  if (problem.kind !== 'not-found') return problemText(problem, 'artifact-metadata: write');
  const answered = `GitHub answered 404 (${problem.message})`;
  return isServer
    ? `${answered}; GitHub Enterprise Server up to 3.19 has no deployment records, so remove \`deployment-record\`. A later version needs a repository of an organisation, and may need an attestation of the image`
    : `${answered}; records need a repository of an organisation, and may need an attestation of the image`;
};

/** Within what a cancelled job has left. */
const READ_MS = 4_000;

const record = async (ended: Ended | null, { client, cluster, isServer, info, warn }: RecordOptions): Promise<void> => {
  const reached = cluster();
  if (ended?.place.isRecorded !== true || reached === null) return;
  const fail = (why: string): void =>
    warn(`No deployment record of ${ended.namespace}/${ended.deployment}: ${why}. The rollout is not affected.`);
  if (client === null || ended.place.repository === null) return fail('it needs `github-token`');
  const read = await readRunning(reached, ended, AbortSignal.timeout(READ_MS));
  if (read.kind !== 'ok') return fail(`what it runs could not be read (${read.message})`);
  const send = async (one: Running): Promise<void> => {
    if (one.digest === null) return fail(`no node tells the digest of ${one.image}; release it as \`IMAGE@sha256:…\``);
    const answer = await client.call('POST /orgs/{org}/artifacts/metadata/deployment-record', recordOf(ended, one));
    if (!answer.ok) return fail(whyNot(answer.problem, isServer));
    info(`deployment record: ${ended.place.environment} runs ${repositoryOf(one.image)}@${one.digest}`);
  };
  await Promise.all(read.value.filter(ended.isReleased).map(send));
};

/** Tells GitHub what runs after each rollout that this job ends, as a sweep ends several. */
export const createRecordReporter = (options: RecordOptions): Reporter => {
  const records = new Map<string, Promise<void>>();
  const begin = (rollout: Rollout): void => {
    const [ended, id] = [ofRollout(rollout, options), rollout.plan.target.rolloutId];
    if (ended === null || records.has(id)) return;
    const sent = record(ended, options);
    // Heard at the end.
    sent.catch(() => undefined);
    records.set(id, sent);
  };
  return {
    name: 'deployment record',
    report: async (rollout) => begin(rollout),
    conclude: async (outcome) => {
      if (outcome.kind === 'finished') begin(outcome.rollout);
      await Promise.all([...records.values(), record(withoutRollout(outcome, options), options)]);
    },
  };
};
