// Chooses the metrics provider for one Deployment, or a substitute if it has no request metrics.
import { stringify } from 'yaml';
import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { LOGS_PRESET } from '../../../base/model/logs.ts';
import { ok, type Result } from '../../../base/util/units.ts';
import type { JobCounter } from '../../../preflight/metrics/job-counters.ts';
import type { CliContext } from '../subcommand.ts';
import { promptForChoice, promptForText } from './choose.ts';
import type { CommentedInputs, InitInputValues } from './files.ts';
import {
  discoverPrometheusAddresses,
  listStableJobCounters,
  type MetricsProbeResult,
  probeStableMetrics,
} from './find-metrics.ts';
import { buildPreflightInputForInit } from './parse-flags.ts';
import { printDiscoveredValue } from './print-discovery.ts';
import type { StopReason } from './shared.ts';

const METRICS_PROVIDER_INPUTS = ['prometheus', 'scrape', 'scrape-router', 'store'];
const POD_SCRAPE: InitInputValues = { scrape: 'auto' };
const NO_INPUTS: CommentedInputs = { values: {}, comments: {} };

const toPresetInput = (name: string): InitInputValues => ({ metrics: `- preset: ${name}` });

/** `load` sends requests to production, so it is used only if the user chooses it. */
const chooseSubstitute = async (
  cli: CliContext,
  why: string,
  isGrpc: boolean,
): Promise<Result<CommentedInputs, StopReason>> => {
  if ('load' in cli.run.inputs.values) return ok(NO_INPUTS);
  // `load` cannot make gRPC calls.
  if (isGrpc) {
    cli.run.log.warning(
      `${why} With logs alone, a version that does not log its failures is promoted. --prometheus or --scrape names a source, and docs/guides/grpc.md lists the metrics`,
    );
    printDiscoveredValue(cli, 'Preset', `${LOGS_PRESET}. --without-metrics omits it`);
    return ok({ values: toPresetInput(LOGS_PRESET), comments: {} });
  }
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
    cli.run.log.warning('With logs alone, a broken version that gets no requests or logs no errors is promoted');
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

/** Each counter costs a pre-flight check of its history. */
const MAX_TRIED_JOB_COUNTERS = 3;

const toJobMetricsInput = ({ requests, failures }: JobCounter): InitInputValues => ({
  metrics: stringify([{ name: 'failed jobs', requests, failures }, { preset: LOGS_PRESET }], { lineWidth: 0 }),
});

interface FoundJobCounter {
  readonly provider: InitInputValues;
  readonly counter: JobCounter;
}

/** Returns the provider's likeliest job counter that passes pre-flight, or null if it has none. */
const findJobCounter = async (
  cli: CliContext,
  cluster: ConnectedCluster,
  values: InitInputValues,
  provider: InitInputValues,
): Promise<FoundJobCounter | null> => {
  const input = await buildPreflightInputForInit(cli, { ...values, ...provider, ...toPresetInput('auto') }, cluster);
  const counters = input.ok ? await listStableJobCounters(input.value) : [];
  for (const counter of counters.slice(0, MAX_TRIED_JOB_COUNTERS)) {
    const trial = await buildPreflightInputForInit(
      cli,
      { ...values, ...provider, ...toJobMetricsInput(counter) },
      cluster,
    );
    if (trial.ok && (await probeStableMetrics(trial.value)).hasData) return { provider, counter };
  }
  return null;
};

/** Asks which provider to use if there are several, and prints the choice. */
const chooseProvider = async <Candidate extends { readonly provider: InitInputValues }>(
  cli: CliContext,
  values: InitInputValues,
  [first, ...others]: readonly [Candidate, ...Candidate[]],
): Promise<Result<Candidate, StopReason>> => {
  const toChoice = (value: Candidate) => {
    const label = value.provider['prometheus'] ?? '';
    return { value, label, flags: `--prometheus ${label}` };
  };
  const choice = await promptForChoice(cli, 'Prometheus', [toChoice(first), ...others.map(toChoice)]);
  if (!choice.ok) return choice;
  const { provider } = choice.value;
  const name = METRICS_PROVIDER_INPUTS.find((input) => input in values) ?? Object.keys(provider).join();
  const source = values[name] ?? provider[name] ?? '';
  printDiscoveredValue(cli, 'Metrics', name === 'prometheus' ? source : `${name}: ${source}`);
  return choice;
};

const toRequireAnalysisInput = (values: InitInputValues, deployment: KubeObject): InitInputValues =>
  canRequireAnalysis(values, deployment) ? { 'require-analysis': values['require-analysis'] ?? 'true' } : {};

const describeJobMetrics = (cli: CliContext, counter: JobCounter): CommentedInputs => {
  const { name, isFailuresNameGuessed } = counter;
  printDiscoveredValue(cli, 'Jobs', `${name}, and the errors in the logs`);
  let comment = "The worker's own counters. `requests` must count every job of one pod, including the failed ones.";
  if (isFailuresNameGuessed) {
    const guess = "Found no counter of stable's failed jobs, so its name is a guess.";
    cli.run.log.warning(
      `${guess} If it is wrong, only the logs show failed jobs. Check \`failures\` in the config file`,
    );
    comment += `\n${guess}`;
  }
  return { values: toJobMetricsInput(counter), comments: { metrics: comment } };
};

interface ChosenMetrics extends CommentedInputs {
  readonly hasGrpcMetrics?: boolean | undefined;
}

/** Returns the inputs to add to `values`. If some providers have stable's metrics, only those are offered. */
export const chooseMetrics = async (
  cli: CliContext,
  cluster: ConnectedCluster,
  values: InitInputValues,
  { deployment, hasService }: { readonly deployment: KubeObject; readonly hasService: boolean },
): Promise<Result<ChosenMetrics, StopReason>> => {
  if (cli.options['withoutMetrics'] === true) return ok(NO_INPUTS);
  const givenProvider = METRICS_PROVIDER_INPUTS.find((name) => name in values);
  const isChosenByUser = givenProvider !== undefined || 'metrics' in values;
  const probe = async (extraValues: InitInputValues): Promise<MetricsProbeResult> => {
    const input = await buildPreflightInputForInit(cli, { ...values, ...extraValues }, cluster);
    return input.ok ? probeStableMetrics(input.value) : { hasData: false, why: 'The metrics are invalid.' };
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
  const annotations = asBuiltInKind('Deployment', deployment).spec?.template.metadata?.annotations;
  const canScrape = givenProvider === undefined && annotations?.['prometheus.io/scrape'] === 'true';
  const mayServeRequests = hasService || isChosenByUser;
  let candidates = mayServeRequests ? await Promise.all(providers.map(probeProvider)) : [];
  if (mayServeRequests && canScrape && !candidates.some(({ hasData }) => hasData)) {
    const scraped = await probeProvider(POD_SCRAPE);
    if (scraped.hasData || candidates.length === 0) candidates = [scraped];
  }

  // A worker's Service may exist only for scraping, and its request metrics then count only probes and scrapes.
  const hasUsers = hasService && candidates.some((found) => found.hasData && found.hasNoUsers !== true);
  if (values['route'] === 'replicas' && !hasUsers && !('metrics' in values || 'load' in values)) {
    const found = await Promise.all(providers.map((provider) => findJobCounter(cli, cluster, values, provider)));
    if (canScrape && !found.some((jobs) => jobs !== null))
      found.push(await findJobCounter(cli, cluster, values, POD_SCRAPE));
    const [first, ...others] = found.filter((jobs) => jobs !== null);
    if (first !== undefined) {
      const choice = await chooseProvider(cli, values, [first, ...others]);
      if (!choice.ok) return choice;
      const jobs = describeJobMetrics(cli, choice.value.counter);
      return ok({
        ...jobs,
        values: { ...choice.value.provider, ...jobs.values, ...toRequireAnalysisInput(values, deployment) },
      });
    }
  }
  if (!mayServeRequests) {
    const why = 'because the Deployment has no Service, and no job counters were found';
    printDiscoveredValue(cli, 'Preset', `${LOGS_PRESET}, ${why}. --without-metrics omits it`);
    cli.run.log.warning(
      'With logs alone, a worker that silently stops is promoted. Add its job counters to `metrics` (docs/guides/workers.md)',
    );
    return ok({ values: toPresetInput(LOGS_PRESET), comments: {} });
  }

  if (candidates.some(({ hasData }) => hasData)) candidates = candidates.filter(({ hasData }) => hasData);
  else if (!isChosenByUser) {
    const unasked = 'load' in values ? null : await probe({});
    if (unasked?.hasData) {
      printDiscoveredValue(cli, 'Sources', `${unasked.sources}, which needs no \`metrics\``);
      return ok({ values: toRequireAnalysisInput(values, deployment), comments: {} });
    }
    const places = candidates.map(({ provider }) => provider['prometheus'] ?? 'its pods').join(' or ');
    const why =
      places === '' ? 'Found no Prometheus.' : `Found no request metrics for ${values['deployment']} in ${places}.`;
    return chooseSubstitute(cli, why, /\bgrpcroute\//i.test(values['route'] ?? ''));
  }
  const [first, ...others] = candidates;
  if (first === undefined) return ok(NO_INPUTS);
  const choice = await chooseProvider(cli, values, [first, ...others]);
  if (!choice.ok) return choice;
  const { provider } = choice.value;
  if (!choice.value.hasData) {
    cli.run.log.warning(
      `${choice.value.why} Releases are rejected until stable has request metrics. --load PATH with --without-metrics needs none, and neither does --metrics 'preset: logs'`,
    );
    return ok({ values: { ...provider, ...metrics }, comments: {} });
  }
  const { hasGrpcMetrics } = choice.value;
  if ('metrics' in values) return ok({ values: provider, comments: {}, hasGrpcMetrics });
  // `auto` reads the router's counts and the app's, and does not release while they have no data.
  printDiscoveredValue(cli, 'Sources', choice.value.sources);
  const required = toRequireAnalysisInput(values, deployment);
  return ok({ values: { ...provider, ...metrics, ...required }, comments: {}, hasGrpcMetrics });
};
