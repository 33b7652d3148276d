// What one job knows of the application: its inputs, and the files and the Helm release that they name.
import { type Finding, finding } from '../findings/finding.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { Tools } from '../ports/application.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { ApplicationSpec, GeneratedDocument } from '../rollout/model/application.ts';
import { type Ms, ok, problem } from '../util/units.ts';
import { loadChart, loadChartAgain, readRollbackHooks, withGeneratedValues } from './chart.ts';
import { createHelm, type Helm } from './helm/client.ts';
import { readHelmCommand } from './helm/command.ts';
import type { HelmRelease } from './helm/release.ts';
import { createSecrets, type Secrets } from './secrets.ts';
import { digestOf, type Loaded, loadManifests, objectsIn, type Source, withMigrations } from './source.ts';
import type { SourceReader } from './source-reader.ts';

/** When this process first saw a revision pending, and last saw Helm with something to wait for. */
export interface PendingWatch {
  readonly firstSeenAt: Ms;
  readonly lastBusyAt: Ms;
}

export interface InstalledRevision {
  readonly release: HelmRelease;
  readonly objects: readonly KubeObject[];
  /** The hooks that Helm runs when it rolls back to this revision. */
  readonly rollbackHooks: readonly KubeObject[];
}

export interface Application {
  readonly cluster: Cluster;
  readonly clock: Clock;
  /** undefined: the job has none of the inputs, as in a sweep. */
  readonly spec: ApplicationSpec | undefined;
  readonly secrets: Secrets;
  readonly tools: Tools;
  /** The pending Helm revisions that this process is watching, by the name of their record. */
  readonly pendingRevisions: Map<string, PendingWatch>;
  /** The namespace that `helm` or the manifests give the Deployment; null: they give none. */
  namespaceOf(deployment: string): Promise<string | null>;
  /** null: there is no `helm` input. */
  helm(namespace: string): Loaded<Helm> | null;
  /** The first source that was read is kept. `isInstall`: there is no Helm release yet. `images`: with moving tags resolved. */
  source(namespace: string, isInstall?: boolean, images?: readonly string[]): Promise<Loaded<Source>>;
  /** Renders the fetched chart for a plan. The cluster, which a chart can read, may have changed while this run waited. */
  renderForPlan(helm: Helm, namespace: string, isInstall: boolean): Promise<Loaded<Source>>;
  /** From now on the source has these documents in place of its own. */
  useGenerated(documents: readonly GeneratedDocument[]): Promise<Loaded<Source>>;
  revision(helm: Helm, number: number): Promise<Loaded<InstalledRevision>>;
}

export interface ApplicationOptions extends Pick<Application, 'cluster' | 'clock' | 'spec' | 'tools'> {
  /** The name of the kubeconfig context in use. */
  readonly context: string | null;
  /** Writes a line to the job's log that no report repeats. */
  readonly logOnly: (text: string) => void;
}

const NO_INPUTS: Finding = finding(
  'apply-unreadable',
  'apply',
  'This job has no `helm`, `apply` or `migrations` input',
);

export const openApplication = ({ cluster, clock, spec, tools, context, logOnly }: ApplicationOptions): Application => {
  const command = spec?.helm == null ? null : readHelmCommand(spec.helm, tools.environment, context);
  const secrets = createSecrets();
  if (command?.ok) secrets.addCommand(command.value);
  const clients = new Map<string, Helm>();
  const revisions = new Map<number, InstalledRevision>();
  let known: Source | null = null;
  let lastToolError = '';

  /** The only place where the text of a tool's error leaves this folder. A poll that keeps failing logs it once. */
  const logToolError = (tool: string, error: string): void => {
    const text = `${tool} failed: ${secrets.hideInToolError(error)}`;
    if (text !== lastToolError) logOnly(text);
    lastToolError = text;
  };
  const reader: SourceReader = { tools, secrets, logToolError };

  const helm: Application['helm'] = (namespace) => {
    if (!command?.ok) return command;
    const client = clients.get(namespace) ?? createHelm({ ...reader, command: command.value, namespace });
    clients.set(namespace, client);
    return ok(client);
  };

  const remember = (loaded: Loaded<Source>): Loaded<Source> => {
    if (loaded.ok) known = loaded.value;
    return loaded;
  };

  const load = async (namespace: string, isInstall: boolean, images: readonly string[]): Promise<Loaded<Source>> => {
    if (spec === undefined) return problem([NO_INPUTS]);
    const client = helm(namespace);
    if (client !== null) return client.ok ? loadChart(reader, spec, client.value, isInstall) : client;
    if (spec.apply.length > 0) return loadManifests(reader, spec);
    const split = await withMigrations(reader, spec, [], { images });
    return split.ok ? ok({ ...split.value, digest: digestOf([images, spec.followers, split.value]) }) : split;
  };

  const source: Application['source'] = async (namespace, isInstall = false, images = spec?.images ?? []) =>
    known === null ? remember(await load(namespace, isInstall, images)) : ok(known);

  const renderForPlan: Application['renderForPlan'] = async (client, namespace, isInstall) => {
    const earlier = await source(namespace, isInstall);
    if (!earlier.ok || spec === undefined) return earlier;
    return remember(await loadChartAgain(reader, spec, client, isInstall, earlier.value));
  };

  const useGenerated: Application['useGenerated'] = async (documents) =>
    known === null || spec === undefined
      ? problem([NO_INPUTS])
      : remember(await withGeneratedValues(reader, spec, known, documents));

  const namespaceOf: Application['namespaceOf'] = async (deployment) => {
    if (command !== null) return command.ok ? command.value.namespace : null;
    const loaded = spec === undefined || spec.apply.length === 0 ? null : await source('');
    const objects = loaded?.ok ? loaded.value.objects : [];
    return (
      objects.find(({ kind, metadata }) => kind === 'Deployment' && metadata.name === deployment)?.metadata.namespace ??
      null
    );
  };

  const revision: Application['revision'] = async (client, number) => {
    const cached = revisions.get(number);
    if (cached !== undefined) return ok(cached);
    const release = await client.revision(number);
    if (!release.ok) return problem([release.problem]);
    const objects = await objectsIn(reader, 'helm', `revision ${number}`, release.value.manifest, { mayRound: true });
    if (!objects.ok) return objects;
    const rollbackHooks = await readRollbackHooks(reader, release.value);
    const installed = { release: release.value, objects: objects.value, rollbackHooks };
    revisions.set(number, installed);
    return ok(installed);
  };

  const pendingRevisions = new Map<string, PendingWatch>();
  return {
    cluster,
    clock,
    spec,
    secrets,
    tools,
    pendingRevisions,
    namespaceOf,
    helm,
    source,
    renderForPlan,
    useGenerated,
    revision,
  };
};
