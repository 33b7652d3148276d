// Checks that `preset: logs` will have something to compare, and adds the comparison to a release without `metrics`.
import type { ReportFinding } from '../../base/findings/finding.ts';
import { type ObjectCache, type Permission, POD } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { hasLogsPreset } from '../../base/model/logs.ts';
import type { Plan } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Ms } from '../../base/util/units.ts';
import { canCompareLogsAtWeight } from '../../core/rollout/plan.ts';
import { isPodReadyAndStaying, listContainersForLogs } from '../../core/rollout/rehearsal.ts';
import type { PreflightContext } from '../context.ts';
import { hasMetricsList } from './add-sources.ts';

const WHERE = 'preset: logs';
/** Stable's log counts as unreadable only if it is on this many pods, because one node may be down. */
const MAX_PODS_TO_TRY = 3;
/** A log that nobody asked for may delay pre-flight by this long. */
export const ADDED_LOG_TIMEOUT_MS: Ms = 5_000;

/** The analysis needs `pods/log` even with `pod-logs: off`, which only keeps log lines out of the reports. */
export const listLogsPresetPermissions = ({ analysis }: Spec): readonly Permission[] =>
  analysis.logs === undefined
    ? []
    : [{ group: '', resource: 'pods/log', verbs: ['get'], why: 'compare the errors that canary and stable log' }];

/** A workload without a Service is taken for a worker, which has no requests to count. */
const hasOnlyLogsForRequests = ({ target, metrics, load, smokeTests = [], workflows = [] }: Plan): boolean =>
  target.service !== null && load === undefined && metrics.length + smokeTests.length + workflows.length === 0;

/** `pod-logs: off` also keeps the action from reading logs, unless `preset: logs` asks for that. */
export const mayReadLogs = ({ podLogs, analysis }: Spec): boolean => podLogs !== 'off' || analysis.logs !== undefined;

const readLastLinesOfStable = ({ cluster, workload, signal }: PreflightContext, target: Target, cache: ObjectCache) => {
  const pods = workload.listPods(cache, target, 'stable').filter(isPodReadyAndStaying).slice(0, MAX_PODS_TO_TRY);
  return Promise.all(
    pods.flatMap((pod) =>
      listContainersForLogs(pod, target).map((container) =>
        cluster.readLogs(createObjectRef(POD, target.namespace, pod.metadata.name), container, 1, false, signal),
      ),
    ),
  );
};

/** Without `metrics` and `load`, logged errors are compared if stable's log can be read. This causes no finding. */
export const withAddedLogComparison = async (
  context: PreflightContext,
  plan: Plan,
  cache: ObjectCache,
): Promise<Plan> => {
  const { spec } = context;
  const isWanted = !hasMetricsList(spec) && spec.load === undefined && !spec.skipsAnalysis && mayReadLogs(spec);
  if (!isWanted || !plan.steps.some(canCompareLogsAtWeight)) return plan;
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(ADDED_LOG_TIMEOUT_MS)]);
  const responses = await readLastLinesOfStable({ ...context, signal }, plan.target, cache);
  if (!responses.some(({ kind }) => kind === 'ok')) return plan;
  const logs = { dryRun: plan.analysis.mode === 'dry-run', onNoData: 'ignore', isAdded: true } as const;
  return { ...plan, analysis: { ...plan.analysis, logs } };
};

export const checkLogsPreset = async (
  context: PreflightContext,
  plan: Plan,
  cache: ObjectCache,
  report: ReportFinding,
): Promise<void> => {
  const { steps, target } = plan;
  const { logs } = plan.analysis;
  if (logs === undefined || !hasLogsPreset(plan.analysis)) return;
  const overrides = logs.dryRun || logs.onNoData === 'ignore' ? ({ severity: 'warning' } as const) : {};
  if (!steps.some(canCompareLogsAtWeight)) {
    const message = 'No step has a weight between 0% and 100%, so the logs of canary and stable cannot be compared.';
    const advice = 'Add such a step, or remove `preset: logs`.';
    return report('logs-no-split', { where: WHERE, message, advice, ...overrides });
  }
  if (hasOnlyLogsForRequests(plan)) {
    const message =
      'Stable has no access log, so only logged errors are analysed. They cannot show that the canary had any requests. A broken version that gets none, or does not log its failures, is promoted.';
    // `load` cannot make gRPC calls.
    const advice = target.routes.some(({ kind }) => kind === 'GRPCRoute')
      ? 'Add a metric that counts the calls by gRPC code (docs/guides/grpc.md).'
      : 'Write an access log to stdout, or set `load` to a path that the app serves.';
    report('logs-only', { where: WHERE, message, advice });
  }
  const responses = await readLastLinesOfStable(context, target, cache);
  const texts = responses.filter((response) => response.kind === 'ok').map(({ value }) => value);
  const failure = responses.find((response) => response.kind !== 'ok');
  if (texts.length === 0 && failure !== undefined) {
    const message = `Stable's log cannot be read: ${failure.message}`;
    const advice = 'Check that `kubectl logs` works with the same credentials.';
    report('logs-unreadable', { where: WHERE, message, advice, ...overrides });
  } else if (texts.length > 0 && texts.every((text) => text.trim() === '')) {
    const message = "Stable's log is empty. If the app writes its errors to a file, the analysis cannot see them.";
    report('logs-empty', { where: WHERE, message, advice: 'Log to stdout or stderr.' });
  }
};
