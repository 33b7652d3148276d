// Chooses the metrics provider and the preset for one Deployment, or a substitute if it has no request metrics.
import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { PRESETS } from '../../../adapters/providers/presets/index.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { LOGS_PRESET } from '../../../base/model/logs.ts';
import { ok, type Result } from '../../../base/util/units.ts';
import type { CliContext } from '../subcommand.ts';
import { promptForChoice, promptForText } from './choose.ts';
import type { CommentedInputs, InitInputValues } from './files.ts';
import {
  discoverPrometheusAddresses,
  type FoundMetrics,
  type MetricsProbeResult,
  probeStableMetrics,
} from './find-metrics.ts';
import { buildPreflightInputForInit } from './parse-flags.ts';
import { printDiscoveredValue } from './print-discovery.ts';
import type { StopReason } from './shared.ts';

type ProbeMetrics = (extraValues: InitInputValues, presets?: typeof PRESETS) => Promise<MetricsProbeResult>;

const METRICS_PROVIDER_INPUTS = ['prometheus', 'scrape', 'scrape-router', 'store'];
/** A mesh counts beside each pod and has fine latency buckets, so the app's own metrics add little. */
const MESH_PRESETS = ['istio', 'linkerd', 'consul'];
const APP_PRESETS = PRESETS.filter(({ kind }) => kind === 'application');
const NO_INPUTS: CommentedInputs = { values: {}, comments: {} };

const toPresetInput = (name: string): InitInputValues => ({ metrics: `- preset: ${name}` });

/** The app's metrics tell pods and paths apart. They win unless they lack something that the router's have. */
export const tellsMoreThanRouter = (app: FoundMetrics, router: FoundMetrics): boolean => {
  if (router.hasLatency && !app.hasLatency) return false;
  return !['counter-several-workers', 'metrics-low-traffic'].some(
    (rule) => app.findingRuleIds.includes(rule) && !router.findingRuleIds.includes(rule),
  );
};

/**
 * `preset: auto` names its metrics after the preset that it detected. Metrics from the app's own counter can have such
 * a name too, so a preset is only written to the config if it returns data.
 */
const confirmPreset = async (probe: ProbeMetrics, { preset }: FoundMetrics): Promise<string | null> =>
  preset !== null && (await probe(toPresetInput(preset))).hasData ? preset : null;

const choosePreset = async (cli: CliContext, probe: ProbeMetrics, found: FoundMetrics): Promise<CommentedInputs> => {
  const preset = (await confirmPreset(probe, found)) ?? 'auto';
  if (PRESETS.some(({ name, kind }) => name === preset && kind === 'router') && !MESH_PRESETS.includes(preset)) {
    const app = await probe(toPresetInput('auto'), APP_PRESETS);
    const appPreset = app.hasData && tellsMoreThanRouter(app, found) ? await confirmPreset(probe, app) : null;
    if (appPreset !== null) {
      printDiscoveredValue(
        cli,
        'Preset',
        `${appPreset}, the app's own metrics, which have more detail than ${preset}'s`,
      );
      const comment = `The app's own metrics. To also count failures that never reach a pod, add \`- preset: ${preset}\`.`;
      return { values: toPresetInput(appPreset), comments: { metrics: comment } };
    }
  }
  printDiscoveredValue(cli, 'Preset', preset);
  return { values: toPresetInput(preset), comments: {} };
};

/** `load` sends requests to production, so it is used only if the user chooses it. */
const chooseSubstitute = async (cli: CliContext, why: string): Promise<Result<CommentedInputs, StopReason>> => {
  if ('load' in cli.run.inputs.values) return ok(NO_INPUTS);
  cli.run.log.warning(`${why} --load PATH generates requests instead, and --prometheus or --scrape names a source`);
  const choice = cli.terminal.isInteractive
    ? await promptForChoice(cli, 'analysis instead of request metrics', [
        { value: 'logs', label: 'Compare the errors in the logs (a canary without requests passes)', flags: '' },
        { value: 'load', label: 'Also send GET requests to both versions', flags: '--load PATH' },
        { value: 'none', label: 'Only pod restarts and readiness', flags: '--without-metrics' },
      ])
    : ok('logs');
  if (!choice.ok) return choice;
  if (choice.value === 'none') return ok(NO_INPUTS);
  printDiscoveredValue(cli, 'Preset', `${LOGS_PRESET}. --without-metrics omits it`);
  const comment = 'No request metrics were found, so the errors in the logs are compared.';
  if (choice.value === 'logs') {
    cli.run.log.warning('With logs alone, a broken version that gets no requests is promoted');
    const metrics = `${comment}\nTo also compare status codes and latency, add a path to request: \`load: /\`.`;
    return ok({ values: toPresetInput(LOGS_PRESET), comments: { metrics } });
  }
  const path = await promptForText(cli, {
    question: 'Which path?',
    initialValue: '/',
    unansweredError: '`load` needs a path',
  });
  if (!path.ok) return path;
  return ok({ values: { ...toPresetInput(LOGS_PRESET), load: path.value }, comments: { metrics: comment } });
};

/**
 * Flagger and Argo Rollouts reject `require-analysis`. They run the pods in a workload of their own, so the Deployment
 * has no replicas, or is Flagger's primary.
 */
const canRequireAnalysis = (values: InitInputValues, deployment: KubeObject): boolean =>
  values['mode'] !== 'dry-run' &&
  values['on-no-data'] !== 'ignore' &&
  asBuiltInKind('Deployment', deployment).spec?.replicas !== 0 &&
  !deployment.metadata.ownerReferences?.some(({ kind }) => kind === 'Canary');

/** Returns the inputs to add to `values`. If some providers have stable's metrics, only those are offered. */
export const chooseMetrics = async (
  cli: CliContext,
  cluster: ConnectedCluster,
  values: InitInputValues,
  { deployment, hasService }: { readonly deployment: KubeObject; readonly hasService: boolean },
): Promise<Result<CommentedInputs, StopReason>> => {
  if (cli.options['withoutMetrics'] === true) return ok(NO_INPUTS);
  const givenProvider = METRICS_PROVIDER_INPUTS.find((name) => name in values);
  const isChosenByUser = givenProvider !== undefined || 'metrics' in values;
  if (!hasService && !isChosenByUser) {
    printDiscoveredValue(
      cli,
      'Preset',
      `${LOGS_PRESET}, because the Deployment has no Service. --without-metrics omits it`,
    );
    return ok({ values: toPresetInput(LOGS_PRESET), comments: {} });
  }

  const probe: ProbeMetrics = async (extraValues, presets = PRESETS) => {
    const input = await buildPreflightInputForInit(cli, { ...values, ...extraValues }, cluster);
    return input.ok
      ? probeStableMetrics({ ...input.value, presets })
      : { hasData: false, why: 'The metrics are invalid.' };
  };
  const metrics = 'metrics' in values ? {} : toPresetInput('auto');
  const probeProvider = async (provider: InitInputValues) => ({
    provider,
    ...(await probe({ ...provider, ...metrics })),
  });
  let providers: readonly InitInputValues[] = [{}];
  if (givenProvider === undefined) {
    const addresses = await discoverPrometheusAddresses(cluster, values['namespace'] ?? '', cli.run.cancelSignal);
    providers = addresses.map((prometheus) => ({ prometheus }));
  }
  let candidates = await Promise.all(providers.map(probeProvider));
  const annotations = asBuiltInKind('Deployment', deployment).spec?.template.metadata?.annotations;
  const canScrape = givenProvider === undefined && annotations?.['prometheus.io/scrape'] === 'true';
  if (canScrape && !candidates.some(({ hasData }) => hasData)) {
    const scraped = await probeProvider({ scrape: 'auto' });
    if (scraped.hasData || candidates.length === 0) candidates = [scraped];
  }
  if (candidates.some(({ hasData }) => hasData)) candidates = candidates.filter(({ hasData }) => hasData);
  else if (!isChosenByUser) {
    const places = candidates.map(({ provider }) => provider['prometheus'] ?? 'its pods').join(' or ');
    const why =
      places === '' ? 'Found no Prometheus.' : `Found no request metrics for ${values['deployment']} in ${places}.`;
    return chooseSubstitute(cli, why);
  }

  const [first, ...others] = candidates.map((value) => {
    const label = value.provider['prometheus'] ?? '';
    return { value, label, flags: `--prometheus ${label}` };
  });
  if (first === undefined) return ok(NO_INPUTS);
  const choice = await promptForChoice(cli, 'Prometheus', [first, ...others]);
  if (!choice.ok) return choice;
  const { provider } = choice.value;
  const name = givenProvider ?? Object.keys(provider).join();
  const source = values[name] ?? provider[name] ?? '';
  printDiscoveredValue(cli, 'Metrics', name === 'prometheus' ? source : `${name}: ${source}`);
  if (!choice.value.hasData)
    cli.run.log.warning(
      `${choice.value.why} Releases are rejected until stable has request metrics. --load PATH with --without-metrics needs none, and neither does --metrics 'preset: logs'`,
    );
  if (!choice.value.hasData || 'metrics' in values) return ok({ values: { ...provider, ...metrics }, comments: {} });
  const preset = await choosePreset(cli, (extra, presets) => probe({ ...provider, ...extra }, presets), choice.value);
  const required = canRequireAnalysis(values, deployment) && {
    'require-analysis': values['require-analysis'] ?? 'true',
  };
  return ok({ ...preset, values: { ...provider, ...preset.values, ...required } });
};
