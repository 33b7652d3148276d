// Fills in the inputs that the flags of `init` leave out, by reading the cluster. Nothing is written to the cluster.

import { ADAPTER_CATALOG } from '../../bootstrap/configure.ts';
import { readWorkspaceFile } from '../../bootstrap/files/workspace-file.ts';
import type { PermissionsInput } from '../../commands/permissions.ts';
import { listConfigErrors, parseConfigToSpec } from '../../config/read.ts';
import type { ConfigResult } from '../../config/result.ts';
import type { ConnectedCluster } from '../../kube/client/cluster.ts';
import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { stripImageTagAndDigest } from '../../kube/objects/image-name.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { LOGS_PRESET } from '../../model/logs.ts';
import { computeCanaryShareOfPods, explainTooFewPodsForFirstWeight } from '../../model/pod-share.ts';
import { buildInvalidConfigRejection } from '../../model/rejection.ts';
import type { PreflightContext } from '../../preflight/context.ts';
import { buildPreflightContext } from '../../preflight/preflight.ts';
import { ALL_TRAFFIC, ok, problem, type Result } from '../../util/units.ts';
import type { CliContext } from '../subcommand.ts';
import { promptForChoice } from './choose.ts';
import type { InitInputValues } from './files.ts';
import { discoverPrometheusAddresses, probeStableMetrics } from './find-metrics.ts';
import { discoverServiceAndRoute } from './find-route.ts';
import { selectDeploymentToRelease, selectImageRepository } from './find-workload.ts';
import { replaceSecretsInText } from './secret-references.ts';
import { buildCliPreflightInput, type StopReason } from './shared.ts';

/**
 * `init` validates the configuration with this image tag, in place of the tag that the workflow derives from each
 * commit.
 */
export const PLACEHOLDER_IMAGE_TAG = 'next';

const MAX_MANIFEST_KIB = 1_024;

/**
 * Parses the configuration from the flags of `init` alone. An existing config file is ignored, because `init` is about
 * to replace it.
 */
export const parseConfigFromFlags = (
  { workspace }: CliContext,
  { config: _output, ...values }: InitInputValues,
): ConfigResult =>
  parseConfigToSpec(
    {
      inputs: { ...values, command: 'plan' },
      unknownInputs: [],
      file: null,
      readWorkspaceFile: (path) => readWorkspaceFile(workspace, path, MAX_MANIFEST_KIB),
    },
    ADAPTER_CATALOG,
  );

export const buildPreflightInputForInit = async (
  cli: CliContext,
  values: InitInputValues,
  cluster: ConnectedCluster,
): Promise<Result<PreflightContext & PermissionsInput, StopReason>> => {
  const config = parseConfigFromFlags(cli, values);
  if (config.kind !== 'release') return problem(buildInvalidConfigRejection(listConfigErrors(config)));
  const input = await buildCliPreflightInput(cli, config, cluster);
  return ok({ ...input, ...(await buildPreflightContext(input)) });
};

const printDiscoveredValue = ({ terminal }: CliContext, label: string, value: string): void =>
  terminal.err(`${`${label}:`.padEnd(12)}${replaceSecretsInText(value, 'labels', () => '***')}`);

const METRICS_PROVIDER_INPUTS = ['prometheus', 'scrape', 'scrape-router', 'store'];

const toPresetInput = (name: string): InitInputValues => ({ metrics: `- preset: ${name}` });

/**
 * The default steps start at 5%. With `route: replicas` and few pods, that weight is unreachable, so higher weights are
 * suggested.
 */
const suggestReplicaWeights = (values: InitInputValues, pods: number): InitInputValues => {
  const hasExplicitSteps = ['weights', 'steps', 'strategy'].some((name) => name in values);
  if (
    values['route'] !== 'replicas' ||
    hasExplicitSteps ||
    pods === 0 ||
    explainTooFewPodsForFirstWeight(ALL_TRAFFIC / 20, pods) === null
  )
    return {};
  const minPercent = Math.floor(computeCanaryShareOfPods(1, pods) / 100);
  return { weights: minPercent < 50 ? `${minPercent}, 50` : '50' };
};

const NO_METRICS_WARNING =
  'Found no Prometheus, so only pod restarts and readiness are analysed. To analyse errors and latency, run again with --prometheus or --scrape. To compare logged errors, add `- preset: logs` to `metrics`';

/**
 * Lists the Prometheus Services. If there are none, falls back to scraping the pods, provided that they have the
 * `prometheus.io/scrape` annotation.
 */
const discoverMetricsProviders = async (
  cli: CliContext,
  values: InitInputValues,
  cluster: ConnectedCluster,
  deployment: KubeObject,
): Promise<readonly InitInputValues[]> => {
  if (METRICS_PROVIDER_INPUTS.some((name) => name in values)) return [{}];
  const addresses = await discoverPrometheusAddresses(cluster, values['namespace'] ?? '', cli.run.cancelled);
  const annotations = asBuiltInKind('Deployment', deployment).spec?.template.metadata?.annotations;
  if (addresses.length === 0 && annotations?.['prometheus.io/scrape'] === 'true') return [{ scrape: 'auto' }];
  return addresses.map((prometheus) => ({ prometheus }));
};

/** Selects the metrics provider and the preset. If some providers have stable's metrics, only those are offered. */
const withDiscoveredMetrics = async (
  cli: CliContext,
  values: InitInputValues,
  cluster: ConnectedCluster,
  deployment: KubeObject,
): Promise<Result<InitInputValues, StopReason>> => {
  const probeProvider = async (extraValues: InitInputValues) => {
    const input = await buildPreflightInputForInit(cli, { ...values, ...extraValues }, cluster);
    return input.ok ? probeStableMetrics(input.value) : ({ hasData: false, why: 'The metrics are invalid.' } as const);
  };
  const metrics = 'metrics' in values ? {} : toPresetInput('auto');
  const providers = await discoverMetricsProviders(cli, values, cluster, deployment);
  const probes = await Promise.all(
    providers.map(async (provider) => ({ provider, ...(await probeProvider({ ...provider, ...metrics })) })),
  );
  const candidates = probes.some(({ hasData }) => hasData) ? probes.filter(({ hasData }) => hasData) : probes;
  const [first, ...others] = candidates.map((value) => {
    const label = value.provider['prometheus'] ?? '';
    return { value, label, flags: `--prometheus ${label}` };
  });
  if (first === undefined) {
    if (!('metrics' in values)) cli.run.log.warning(NO_METRICS_WARNING);
    return ok(values);
  }
  const choice = await promptForChoice(cli, 'Prometheus', [first, ...others]);
  if (!choice.ok) return choice;
  const { provider } = choice.value;
  const valuesWithProvider: InitInputValues = { ...values, ...provider };
  const name = METRICS_PROVIDER_INPUTS.find((inputName) => inputName in valuesWithProvider) ?? '';
  printDiscoveredValue(
    cli,
    'Metrics',
    name === 'prometheus' ? (valuesWithProvider[name] ?? '') : `${name}: ${valuesWithProvider[name]}`,
  );
  if (!choice.value.hasData)
    cli.run.log.warning(
      `${choice.value.why} Releases are rejected until stable has request metrics. --without-metrics omits them. For a worker, use \`- preset: logs\` in \`metrics\``,
    );
  if ('metrics' in values) return ok(valuesWithProvider);
  // `preset: auto` names its metrics after the preset that it detected. Metrics from the app's own counter can have
  // such a name too, so the preset is only written to the config if it returns data.
  let preset = 'auto';
  if (choice.value.hasData && choice.value.preset !== null) {
    const probe = await probeProvider({ ...provider, ...toPresetInput(choice.value.preset) });
    if (probe.hasData) preset = choice.value.preset;
  }
  printDiscoveredValue(cli, 'Preset', preset);
  return ok({ ...valuesWithProvider, ...toPresetInput(preset) });
};

/** A Deployment without a Service, such as a queue worker, has no request metrics. Its logs are analysed instead. */
const withLogsPreset = (cli: CliContext, values: InitInputValues): InitInputValues => {
  printDiscoveredValue(
    cli,
    'Preset',
    `${LOGS_PRESET}, because the Deployment has no Service. --without-metrics omits it`,
  );
  return { ...values, ...toPresetInput(LOGS_PRESET) };
};

const discoverImageInput = async (
  cli: CliContext,
  deployment: KubeObject,
): Promise<Result<InitInputValues, StopReason>> => {
  const { values } = cli.run.inputs;
  const { image } = values;
  if (image === undefined && ['manifest', 'helm', 'apply'].some((name) => name in values)) return ok({});
  const repositories = image === undefined ? await selectImageRepository(cli, deployment) : ok(image);
  if (!repositories.ok) return repositories;
  const images = repositories.value
    .replaceAll(/\$\{\{.*?\}\}/g, PLACEHOLDER_IMAGE_TAG)
    .split(/[\s,]+/)
    .map(stripImageTagAndDigest);
  printDiscoveredValue(cli, 'Image', images.join(', '));
  return ok({ image: images.map((repository) => `${repository}:${PLACEHOLDER_IMAGE_TAG}`).join(',') });
};

/** Returns all inputs of the release, from the flags and from the cluster. */
export const discoverReleaseInputs = async (
  cli: CliContext,
  cluster: ConnectedCluster,
): Promise<Result<InitInputValues, StopReason>> => {
  const deployment = await selectDeploymentToRelease(cli, cluster);
  if (!deployment.ok) return deployment;
  const { name, namespace = cluster.defaultNamespace } = deployment.value.metadata;
  printDiscoveredValue(cli, 'Deployment', `${namespace}/${name}`);
  const image = await discoverImageInput(cli, deployment.value);
  if (!image.ok) return image;
  const targetValues: InitInputValues = { ...cli.run.inputs.values, deployment: name, namespace, ...image.value };
  // `metrics` is left out of route discovery, because it fails validation until a metrics provider is found.
  const { metrics: _metrics, ...withoutMetrics } = targetValues;
  const input = await buildPreflightInputForInit(cli, withoutMetrics, cluster);
  if (!input.ok) return input;
  const route = await discoverServiceAndRoute(cli, input.value);
  if (!route.ok) return route;
  const { service, isServiceNeeded, routes } = route.value;
  printDiscoveredValue(cli, 'Service', service ?? 'none');
  printDiscoveredValue(cli, 'Route', routes.join(', '));
  const valuesWithRoute = {
    ...targetValues,
    ...(isServiceNeeded && service !== null && { service }),
    route: routes.join(', '),
  };
  const values = {
    ...valuesWithRoute,
    ...suggestReplicaWeights(valuesWithRoute, asBuiltInKind('Deployment', deployment.value).spec?.replicas ?? 1),
  };
  if (cli.options['withoutMetrics'] === true) return ok(values);
  const hasChosenMetrics = ['metrics', ...METRICS_PROVIDER_INPUTS].some((name) => name in values);
  if (service === null && !hasChosenMetrics) return ok(withLogsPreset(cli, values));
  return withDiscoveredMetrics(cli, values, cluster, deployment.value);
};
