// What one job knows of the application: its inputs, and the files and the Helm release that they name.
import { type Finding, finding } from '../findings/finding.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { Tools } from '../ports/application.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { ApplicationSpec } from '../rollout/model/application.ts';
import { redactor } from '../util/redact.ts';
import { ok, problem } from '../util/units.ts';
import { createHelm, type Helm } from './helm/client.ts';
import { readHelmCommand } from './helm/command.ts';
import { readObjects } from './objects/convert.ts';
import {
  digestOf,
  type Loaded,
  loadChart,
  loadManifests,
  type Source,
  secretValuesOf,
  withMigrations,
} from './source.ts';

export interface Application {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly tools: Tools;
  /** undefined: the job has none of the inputs, as in a sweep. */
  readonly spec: ApplicationSpec | undefined;
  /** The namespace that `helm` or the manifests give the Deployment; null: they give none. */
  namespaceOf(deployment: string): Promise<string | null>;
  /** null: there is no `helm` input. */
  helm(namespace: string): Loaded<Helm> | null;
  /** The first source that was read is kept. `isInstall`: there is no Helm release yet. `images`: with moving tags resolved. */
  source(namespace: string, isInstall?: boolean, images?: readonly string[]): Promise<Loaded<Source>>;
  /** The objects of a Helm revision; null: they cannot be read. */
  revision(namespace: string, number: number): Promise<readonly KubeObject[] | null>;
  /** A message of Helm or of the API server, without the values that it quotes. */
  hide(text: string): string;
}

export interface ApplicationOptions extends Pick<Application, 'cluster' | 'clock' | 'spec'> {
  readonly tools: Tools;
}

/** For an immutable or unknown field, the API server quotes the whole object. Helm 3 quotes its patch. */
const QUOTED_OBJECT = /(?<=Invalid value): (?:\S*\{.*\}"?|"map\[.*\]")|(?<=with patch:?) \S*\{.*\}"?/s;
const LONGEST_MESSAGE = 1_000;

const NO_INPUTS: Finding = finding(
  'apply-unreadable',
  'apply',
  'This job has no `helm`, `apply` or `migrations` input',
);

export const openApplication = ({ cluster, clock, spec, tools }: ApplicationOptions): Application => {
  const command = spec?.helm == null ? null : readHelmCommand(spec.helm, tools.environment);
  const revisions = new Map<number, readonly KubeObject[]>();
  let known: Source | null = null;
  const hide = (text: string): string => {
    const objects = [...(known?.objects ?? []), ...(known?.migrations ?? []).map(({ object }) => object)];
    const secrets = [...(command?.ok ? command.value.secrets : []), ...secretValuesOf(objects)];
    return redactor(secrets)(text.replace(QUOTED_OBJECT, '')).slice(0, LONGEST_MESSAGE);
  };
  const helm: Application['helm'] = (namespace) =>
    command?.ok ? ok(createHelm(tools, command.value, namespace, hide)) : command;
  const load = async (namespace: string, isInstall: boolean, images: readonly string[]): Promise<Loaded<Source>> => {
    if (spec === undefined) return problem([NO_INPUTS]);
    const client = helm(namespace);
    if (client !== null) return client.ok ? loadChart(tools, spec, client.value, isInstall) : client;
    if (spec.apply.length > 0) return loadManifests(tools, spec);
    const split = await withMigrations(tools, spec, [], { images });
    return split.ok ? ok({ ...split.value, digest: digestOf([images, spec.followers, split.value]) }) : split;
  };
  const source: Application['source'] = async (namespace, isInstall = false, images = spec?.images ?? []) => {
    const loaded = known === null ? await load(namespace, isInstall, images) : ok(known);
    if (loaded.ok) known = loaded.value;
    return loaded;
  };
  const namespaceOf: Application['namespaceOf'] = async (deployment) => {
    if (command !== null) return command.ok ? command.value.namespace : null;
    const loaded = spec === undefined || spec.apply.length === 0 ? null : await source('');
    const objects = loaded?.ok ? loaded.value.objects : [];
    return (
      objects.find(({ kind, metadata }) => kind === 'Deployment' && metadata.name === deployment)?.metadata.namespace ??
      null
    );
  };
  const revision: Application['revision'] = async (namespace, number) => {
    const client = helm(namespace);
    if (!revisions.has(number) && client?.ok) {
      const release = await client.value.revision(number);
      const parsed = release.ok ? await readObjects(tools, '', release.value.manifest) : release;
      if (parsed.ok) revisions.set(number, parsed.value);
    }
    return revisions.get(number) ?? null;
  };
  return { cluster, clock, tools, spec, namespaceOf, helm, source, revision, hide };
};
