import { retry } from '../../../base/calls/retry.ts';
import { isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { listPodPorts } from '../../../base/kube/pod-ports.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { SmokeOutcome } from '../../../base/model/checks.ts';
import type { Plan, PlannedCheck } from '../../../base/model/plan.ts';
import { toCanaryPodPort } from '../../../base/model/service-ports.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';

/** A smoke test is retried, because a pod that has just started or is about to terminate may fail once. */
const MAX_ATTEMPTS = 3;
const RETRY_DELAY_MS = 1_000;

type SmokeContext = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock'>;

const PASSED: SmokeOutcome = { kind: 'passed' };

/**
 * Runs all of the user's smoke tests in parallel against a version's ready pods. A test that could not be sent does not
 * count as a failure of that version.
 */
export const runSmokeTests = async (
  context: SmokeContext,
  { target, smokeTests = [] }: Pick<Plan, 'target' | 'smokeTests'>,
  version: VersionRole,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  const { cluster, workload } = context;
  const listResult = await cluster.list(workload.getPodsRef(cache, target, version), signal);
  if (listResult.kind !== 'ok') return toUnsentSmokeOutcome(listResult);
  const pods = listResult.value.filter(
    (pod) => pod.metadata.deletionTimestamp === undefined && isReadyConditionTrue(pod),
  );
  if (pods.length === 0) return { kind: 'unasked', code: 'canary-not-ready', why: `no ${version} pod is ready` };
  const readableRef = workload.getCanaryRef(target);
  const portChanges = version === 'canary' ? target.wholeRelease?.portChanges : [];
  const checks = smokeTests.map((check) => ({ ...check, port: toCanaryPodPort(check.port, portChanges) }));
  const outcomes = await Promise.all(
    checks.map((check) => runSmokeTestWithRetries({ ...context, readableRef }, check, pods, signal)),
  );
  return outcomes.find(({ kind }) => kind === 'failed') ?? outcomes.find(({ kind }) => kind === 'unasked') ?? PASSED;
};

const toUnsentSmokeOutcome = (problem: CallProblem): SmokeOutcome => ({
  kind: 'unasked',
  code: problem.kind === 'forbidden' ? 'forbidden' : 'cluster-unreachable',
  why: problem.message,
});

/**
 * The context for a smoke test's request. `readableRef` is an object that is read to check whether the API server
 * responds.
 */
type SmokeRequestContext = Pick<ReconcileContext, 'cluster' | 'clock'> & { readonly readableRef: ObjectRef };

const runSmokeTestWithRetries = async (
  context: SmokeRequestContext,
  check: PlannedCheck,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  const tryNextPod = async (index: number): Promise<SmokeOutcome> => {
    const pod = pods[index % pods.length];
    return pod === undefined ? PASSED : sendSmokeTestRequest(context, check, pod, signal);
  };
  return retry(tryNextPod, {
    maxAttempts: MAX_ATTEMPTS,
    shouldRetry: ({ kind }) => kind !== 'passed',
    beforeRetry: () => context.clock.sleepUntil(context.clock.now() + RETRY_DELAY_MS, signal),
  });
};

const sendSmokeTestRequest = async (
  { cluster, readableRef }: SmokeRequestContext,
  check: PlannedCheck,
  pod: KubeObject,
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  const { name, namespace = '' } = pod.metadata;
  const port = resolvePodPort(pod, check.port);
  if (port === null) return buildFailedSmokeOutcome(check, `the pods have no port named ${check.port}`);
  const timeoutSignal = AbortSignal.timeout(check.timeoutMs);
  const response = await cluster.podProxy(
    { namespace, name, port, scheme: check.scheme },
    check.path,
    AbortSignal.any([signal, timeoutSignal]),
  );
  if (response.kind === 'ok') return evaluateSmokeResponse(check, response.value.status, response.value.body);
  if (response.kind === 'forbidden') return toUnsentSmokeOutcome(response);
  // Through the API server's pod proxy, an unresponsive pod looks like an unresponsive API server. Reading an object
  // from the API server shows which of the two is at fault.
  const apiServerResponse = await cluster.read(readableRef, signal);
  if (apiServerResponse.kind !== 'ok' && apiServerResponse.kind !== 'missing')
    return toUnsentSmokeOutcome(apiServerResponse);
  if (response.kind === 'unauthorised') return evaluateSmokeResponse(check, 401, '');
  return buildFailedSmokeOutcome(
    check,
    timeoutSignal.aborted ? `no response within ${formatDuration(check.timeoutMs)}` : `no response on port ${port}`,
  );
};

const buildFailedSmokeOutcome = ({ path }: PlannedCheck, why: string): SmokeOutcome => ({
  kind: 'failed',
  why: `${path}: ${why}`,
});

/**
 * Compares a response with the smoke test's expectations. The body is never quoted, because it may contain data that
 * only users should see.
 */
const evaluateSmokeResponse = (check: PlannedCheck, status: number, body: string): SmokeOutcome => {
  const isExpectedStatus =
    check.expectedStatus === null ? status >= 200 && status < 400 : status === check.expectedStatus;
  if (!isExpectedStatus)
    return buildFailedSmokeOutcome(check, `got status ${status}, expected ${check.expectedStatus ?? '200 to 399'}`);
  if (check.expectedBodyText !== null && !body.includes(check.expectedBodyText))
    return buildFailedSmokeOutcome(check, `the response body does not contain \`${check.expectedBodyText}\``);
  return PASSED;
};

export const resolvePodPort = (pod: KubeObject, portNameOrNumber: string): number | null =>
  /^\d+$/.test(portNameOrNumber)
    ? Number(portNameOrNumber)
    : (listPodPorts(pod).find(({ name }) => name === portNameOrNumber)?.port ?? null);
