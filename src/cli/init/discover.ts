// Completes the flags of `init` with what the cluster has. Only reads.

import type { PermissionsInput } from '../../commands/permissions.ts';
import { type ConfigRead, readSpec } from '../../config/read.ts';
import { CATALOGUE } from '../../frontend/configure.ts';
import { readWorkspaceFile } from '../../frontend/files/workspace-file.ts';
import type { ConnectedCluster } from '../../kube/client/cluster.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { type InputWithPaths, withAdaptersOfWorkload } from '../../preflight/preflight.ts';
import { podShare, tooCoarse } from '../../rollout/model/pod-share.ts';
import { misconfigured } from '../../rollout/model/rejection.ts';
import { ALL_TRAFFIC, ok, problem, type Result } from '../../util/units.ts';
import type { Cli } from '../subcommand.ts';
import { choose } from './choose.ts';
import type { Values } from './files.ts';
import { findPrometheus, tryMetrics } from './find-metrics.ts';
import { findRoute } from './find-route.ts';
import { findDeployment, findRepository, withoutTag } from './find-workload.ts';
import { preflightInput, type Stop } from './release.ts';
import { replaceSecrets } from './secret-references.ts';

/** Stands for the commit's tag while the configuration is checked. */
export const NEXT_TAG = 'next';

const MANIFEST_KIB = 1_024;

/** Flags only: a config file that exists is about to be replaced. */
export const readValues = ({ workspace }: Cli, { config: _output, ...values }: Values): ConfigRead =>
  readSpec(
    {
      inputs: { ...values, command: 'plan' },
      unknownInputs: [],
      file: null,
      workspaceFile: (path) => readWorkspaceFile(workspace, path, MANIFEST_KIB),
    },
    CATALOGUE,
  );

export const inputOf = async (
  cli: Cli,
  values: Values,
  cluster: ConnectedCluster,
): Promise<Result<InputWithPaths & PermissionsInput, Stop>> => {
  const read = readValues(cli, values);
  if (!('spec' in read)) return problem(misconfigured('issues' in read ? read.issues : []));
  const input = await preflightInput(cli, read, cluster);
  return ok({ ...input, ...(await withAdaptersOfWorkload(input)) });
};

const found = ({ terminal }: Cli, what: string, value: string): void =>
  terminal.err(`${`${what}:`.padEnd(12)}${replaceSecrets(value, 'labels', () => '***')}`);

const PROVIDERS = ['prometheus', 'scrape', 'scrape-router', 'store'];

const presetOf = (name: string): Values => ({ metrics: `- preset: ${name}` });

/** The default steps start at 5%, which few pods cannot give. */
const weightsFor = (values: Values, pods: number): Values => {
  const isGiven = ['weights', 'steps', 'strategy'].some((name) => name in values);
  if (values['route'] !== 'replicas' || isGiven || pods === 0 || tooCoarse(ALL_TRAFFIC / 20, pods) === null) return {};
  const least = Math.floor(podShare(1, pods) / 100);
  return { weights: least < 50 ? `${least}, 50` : '50' };
};

const NO_METRICS =
  'Found no Prometheus, so only pod restarts and readiness are analysed. To analyse errors and latency, run again with --prometheus or --scrape';

/** Prometheus Services, or else the pods' own endpoint if an annotation names it. */
const providersFor = async (
  cli: Cli,
  values: Values,
  cluster: ConnectedCluster,
  deployment: KubeObject,
): Promise<readonly Values[]> => {
  if (PROVIDERS.some((name) => name in values)) return [{}];
  const addresses = await findPrometheus(cluster, values['namespace'] ?? '', cli.run.cancelled);
  const annotations = asKind('Deployment', deployment).spec?.template.metadata?.annotations;
  if (addresses.length === 0 && annotations?.['prometheus.io/scrape'] === 'true') return [{ scrape: 'auto' }];
  return addresses.map((prometheus) => ({ prometheus }));
};

/** Of several providers, only those with stable's metrics are offered. */
const withMetrics = async (
  cli: Cli,
  values: Values,
  cluster: ConnectedCluster,
  deployment: KubeObject,
): Promise<Result<Values, Stop>> => {
  const analyse = async (more: Values) => {
    const input = await inputOf(cli, { ...values, ...more }, cluster);
    return input.ok ? tryMetrics(input.value) : ({ hasData: false, why: 'The metrics are invalid.' } as const);
  };
  const metrics = 'metrics' in values ? {} : presetOf('auto');
  const providers = await providersFor(cli, values, cluster, deployment);
  const tried = await Promise.all(
    providers.map(async (provider) => ({ provider, ...(await analyse({ ...provider, ...metrics })) })),
  );
  const usable = tried.some(({ hasData }) => hasData) ? tried.filter(({ hasData }) => hasData) : tried;
  const [first, ...others] = usable.map((value) => {
    const label = value.provider['prometheus'] ?? '';
    return { value, label, flags: `--prometheus ${label}` };
  });
  if (first === undefined) {
    if (!('metrics' in values)) cli.run.log.warning(NO_METRICS);
    return ok(values);
  }
  const chosen = await choose(cli, 'Prometheus', [first, ...others]);
  if (!chosen.ok) return chosen;
  const { provider } = chosen.value;
  const all: Values = { ...values, ...provider };
  const name = PROVIDERS.find((one) => one in all) ?? '';
  found(cli, 'Metrics', name === 'prometheus' ? (all[name] ?? '') : `${name}: ${all[name]}`);
  if (!chosen.value.hasData)
    cli.run.log.warning(
      `${chosen.value.why} Releases are rejected until stable has request metrics. --without-metrics omits them`,
    );
  if ('metrics' in values) return ok(all);
  // Metrics from a counter of the app's own are also named after a preset.
  const guessed = chosen.value.hasData ? chosen.value.preset : null;
  const preset = guessed !== null && (await analyse({ ...provider, ...presetOf(guessed) })).hasData ? guessed : 'auto';
  found(cli, 'Preset', preset);
  return ok({ ...all, ...presetOf(preset) });
};

const imageOf = async (cli: Cli, deployment: KubeObject): Promise<Result<Values, Stop>> => {
  const { values } = cli.run.inputs;
  const { image } = values;
  if (image === undefined && ['manifest', 'helm', 'apply'].some((name) => name in values)) return ok({});
  const repositories = image === undefined ? await findRepository(cli, deployment) : ok(image);
  if (!repositories.ok) return repositories;
  const images = repositories.value
    .replaceAll(/\$\{\{.*?\}\}/g, NEXT_TAG)
    .split(/[\s,]+/)
    .map(withoutTag);
  found(cli, 'Image', images.join(', '));
  return ok({ image: images.map((one) => `${one}:${NEXT_TAG}`).join(',') });
};

/** Every input of the release. */
export const discover = async (cli: Cli, cluster: ConnectedCluster): Promise<Result<Values, Stop>> => {
  const deployment = await findDeployment(cli, cluster);
  if (!deployment.ok) return deployment;
  const { name, namespace = cluster.defaultNamespace } = deployment.value.metadata;
  found(cli, 'Deployment', `${namespace}/${name}`);
  const image = await imageOf(cli, deployment.value);
  if (!image.ok) return image;
  const named: Values = { ...cli.run.inputs.values, deployment: name, namespace, ...image.value };
  // Metrics are invalid until their provider is found.
  const { metrics: _metrics, ...withoutMetrics } = named;
  const input = await inputOf(cli, withoutMetrics, cluster);
  const route = input.ok ? await findRoute(cli, input.value) : input;
  if (!route.ok) return route;
  const { service, isServiceNeeded, routes } = route.value;
  found(cli, 'Service', service ?? 'none');
  found(cli, 'Route', routes.join(', '));
  const routed = { ...named, ...(isServiceNeeded && service !== null && { service }), route: routes.join(', ') };
  const values = { ...routed, ...weightsFor(routed, asKind('Deployment', deployment.value).spec?.replicas ?? 1) };
  return cli.options['withoutMetrics'] === true ? ok(values) : withMetrics(cli, values, cluster, deployment.value);
};
