// Loads and caches the Helm chart or manifests that a workflow job names in its `helm`, `apply` or `migrations` input.

import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { RecordedRelease } from '../../../base/model/rollback-record.ts';
import type { GeneratedDocument, WholeReleaseSpec } from '../../../base/model/whole-release.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import type { Tools } from '../../../base/ports/whole-release.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import type { SecretMasker } from '../../../config/secrets/masker.ts';
import { createHelmClient, type HelmClient } from '../helm/client.ts';
import { parseHelmCommand } from '../helm/command.ts';
import type { HelmRelease } from '../helm/release.ts';
import {
  loadHelmChart,
  readAllHooks,
  readRollbackHooks,
  readUpgradeHooks,
  rerenderChartAndDetectGeneratedValues,
  withSavedGeneratedChartValues,
} from '../source/chart.ts';
import {
  computeReleaseDigest,
  listConfigHooks,
  listLastingHooks,
  loadManifests,
  parseManifestFile,
  type ReleaseSource,
  type ResultOrFindings,
  separateMigrationJobsFromObjects,
} from '../source/manifests.ts';
import type { SourceReader } from '../source/reader.ts';

/**
 * The timestamps by which a Helm revision that is stuck in a pending status is detected: when it was first seen as
 * pending, and when Helm last had something to wait for.
 */
export interface PendingWatch {
  readonly firstSeenAt: Ms;
  readonly lastBusyAt: Ms;
}

export interface InstalledRevision {
  readonly number: number;
  readonly release: HelmRelease;
  readonly objects: readonly KubeObject[];
  /** The hooks that Helm runs when it rolls back to this revision. */
  readonly rollbackHooks: readonly KubeObject[];
  /** The ConfigMaps and Secrets that this revision wrote as pre-upgrade hooks. */
  readonly configHooks: readonly KubeObject[];
  /** All upgrade hooks of this revision that stay in the cluster, except for Jobs and Pods. */
  readonly persistentHooks: readonly KubeObject[];
  /** The hooks of all events, such as `pre-install`, that stay in the cluster, except for Jobs and Pods. */
  readonly allPersistentHooks: readonly KubeObject[];
}

export interface WholeRelease {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly routers: readonly TrafficRouter[];
  /**
   * The inputs that describe the application, such as `helm` and `apply`. Undefined if the job has none of them, as
   * with `command: sweep`.
   */
  readonly spec: WholeReleaseSpec | undefined;
  readonly secrets: SecretMasker;
  readonly tools: Tools;
  /** The pending Helm revisions that this process is watching, keyed by the name of their release record. */
  readonly pendingRevisions: Map<string, PendingWatch>;
  /** Since when the update of a workload has lacked only its last pods, keyed by the task that waits for it. */
  readonly missingPodsSince: Map<string, Ms>;
  /** The release that a rollback undoes, keyed by the rollback's own digest. */
  readonly undoneReleases: Map<string, RecordedRelease>;
  /** The objects that a Helm rollback restores, keyed by the number of their revision. */
  readonly objectsToRestore: Map<number, readonly KubeObject[]>;
  /** Returns the Deployment's namespace according to `helm` or the manifests, or null if they do not set one. */
  findNamespace(deployment: string): Promise<string | null>;
  /** Returns the Helm client for a namespace, or null if there is no `helm` input. */
  getHelmClient(namespace: string): ResultOrFindings<HelmClient> | null;
  /**
   * Loads the chart or manifests once and caches the result. `isInstall` means that no Helm release exists yet.
   * `images` are the images to release, with mutable tags such as `latest` already resolved to digests.
   */
  loadSource(
    namespace: string,
    isInstall?: boolean,
    images?: readonly string[],
  ): Promise<ResultOrFindings<ReleaseSource>>;
  /**
   * Renders the fetched chart again for planning. A chart can look up cluster objects, which may have changed while
   * this run waited.
   */
  renderForPlan(helm: HelmClient, namespace: string, isInstall: boolean): Promise<ResultOrFindings<ReleaseSource>>;
  /**
   * Replaces objects in the cached rendering of the chart with these saved YAML documents. The documents hold values
   * that the chart generates at random, such as a Secret's password.
   */
  useGenerated(documents: readonly GeneratedDocument[]): Promise<ResultOrFindings<ReleaseSource>>;
  readRevision(helm: HelmClient, number: number): Promise<ResultOrFindings<InstalledRevision>>;
}

export interface WholeReleaseOptions
  extends Pick<WholeRelease, 'cluster' | 'clock' | 'routers' | 'spec' | 'secrets' | 'tools'> {
  readonly contextName: string | null;
  readonly writeToJobLog: (text: string) => void;
}

const NO_INPUTS_FINDING: Finding = createFinding('apply-unreadable', {
  where: 'apply',
  message: 'This run has no `helm`, `apply` or `migrations` input',
});

export const createWholeRelease = ({
  cluster,
  routers,
  clock,
  spec,
  secrets,
  tools,
  contextName,
  writeToJobLog,
}: WholeReleaseOptions): WholeRelease => {
  const command = spec?.helmArguments == null ? null : parseHelmCommand(spec.helmArguments, tools.env, contextName);
  if (command?.ok) secrets.addCommand(command.value);
  const clients = new Map<string, HelmClient>();
  const revisions = new Map<number, InstalledRevision>();
  let cachedSource: ReleaseSource | null = null;
  let lastToolError = '';

  /**
   * This is the only place that outputs the error text of an external tool such as Helm. A repeated error is logged
   * once.
   */
  const logToolError = (tool: string, error: string): void => {
    const text = `${tool} failed: ${secrets.hideInToolError(error)}`;
    if (text !== lastToolError) writeToJobLog(text);
    lastToolError = text;
  };
  const reader: SourceReader = { tools, secrets, logToolError };

  const getHelmClient: WholeRelease['getHelmClient'] = (namespace) => {
    if (!command?.ok) return command;
    const client = clients.get(namespace) ?? createHelmClient({ ...reader, command: command.value, namespace });
    clients.set(namespace, client);
    return ok(client);
  };

  const cacheSource = (sourceResult: ResultOrFindings<ReleaseSource>): ResultOrFindings<ReleaseSource> => {
    if (sourceResult.ok) cachedSource = sourceResult.value;
    return sourceResult;
  };

  const loadSource = async (
    namespace: string,
    isInstall: boolean,
    images: readonly string[],
  ): Promise<ResultOrFindings<ReleaseSource>> => {
    if (spec === undefined) return problem([NO_INPUTS_FINDING]);
    const client = getHelmClient(namespace);
    if (client !== null) return client.ok ? loadHelmChart(reader, spec, client.value, isInstall) : client;
    if (spec.applyPaths.length > 0) return loadManifests(reader, spec);
    const splitResult = await separateMigrationJobsFromObjects(reader, spec, [], { images });
    if (!splitResult.ok) return splitResult;
    return ok({ ...splitResult.value, digest: computeReleaseDigest([images, spec.followers, splitResult.value]) });
  };

  const getSource: WholeRelease['loadSource'] = async (namespace, isInstall = false, images = spec?.images ?? []) =>
    cachedSource === null ? cacheSource(await loadSource(namespace, isInstall, images)) : ok(cachedSource);

  const renderForPlan: WholeRelease['renderForPlan'] = async (client, namespace, isInstall) => {
    const earlierSource = await getSource(namespace, isInstall);
    if (!earlierSource.ok || spec === undefined) return earlierSource;
    return cacheSource(
      await rerenderChartAndDetectGeneratedValues(reader, spec, client, isInstall, earlierSource.value),
    );
  };

  const applyGeneratedDocuments: WholeRelease['useGenerated'] = async (documents) => {
    if (cachedSource === null || spec === undefined) return problem([NO_INPUTS_FINDING]);
    return cacheSource(await withSavedGeneratedChartValues(reader, spec, cachedSource, documents));
  };

  const findDeploymentNamespace: WholeRelease['findNamespace'] = async (deployment) => {
    if (command !== null) return command.ok ? command.value.namespace : null;
    if (spec === undefined || spec.applyPaths.length === 0) return null;
    const source = await getSource('');
    if (!source.ok) return null;
    const match = source.value.objects.find(
      ({ kind, metadata }) => kind === 'Deployment' && metadata.name === deployment,
    );
    return match?.metadata.namespace ?? null;
  };

  const getInstalledRevision: WholeRelease['readRevision'] = async (client, number) => {
    const cachedRevision = revisions.get(number);
    if (cachedRevision !== undefined) return ok(cachedRevision);
    const release = await client.readRevision(number);
    if (!release.ok) return problem([release.problem]);
    const objects = await parseManifestFile(reader, 'helm', `revision ${number}`, release.value.manifest, {
      mayRoundIntegers: true,
    });
    if (!objects.ok) return objects;
    const rollbackHooks = await readRollbackHooks(reader, release.value);
    const hooks = await readUpgradeHooks(reader, release.value);
    const installedRevision = {
      number,
      release: release.value,
      objects: objects.value,
      rollbackHooks,
      configHooks: listConfigHooks(hooks),
      persistentHooks: listLastingHooks(hooks.map((hook) => ({ ...hook, when: 'before' }))),
      allPersistentHooks: listLastingHooks(await readAllHooks(reader, release.value)),
    };
    revisions.set(number, installedRevision);
    return ok(installedRevision);
  };

  const pendingRevisions = new Map<string, PendingWatch>();
  return {
    cluster,
    routers,
    clock,
    spec,
    secrets,
    tools,
    pendingRevisions,
    missingPodsSince: new Map(),
    undoneReleases: new Map(),
    objectsToRestore: new Map(),
    findNamespace: findDeploymentNamespace,
    getHelmClient,
    loadSource: getSource,
    renderForPlan,
    useGenerated: applyGeneratedDocuments,
    readRevision: getInstalledRevision,
  };
};
