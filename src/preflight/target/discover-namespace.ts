// Reads the namespace, and waits for transient errors to clear.

import { readObjects } from '../../base/calls/read-objects.ts';
import type { Finding } from '../../base/findings/finding.ts';
import { withoutFullStop } from '../../base/findings/sentence.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Workload, WorkloadRequest } from '../../base/ports/workload.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import type { PreflightContext } from '../context.ts';
import { withInferredService } from '../routes/choose-route.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { type RequestWithCopies, withDefaultPolicyCopies } from './default-copies.ts';
import { checkEmptyNamespace } from './validate-namespace.ts';
import { buildWorkloadRequest } from './workload-request.ts';

/**
 * Reads the namespace's workloads, Services and policies. Also returns the workload's settings, completed with the
 * policy kinds to copy and the inferred Service.
 */
export const discoverObjectsInNamespace = async (
  input: PreflightContext,
): Promise<Result<RequestWithCopies & { readonly cache: ObjectCache }, Finding>> => {
  const { spec, cluster, namespace, signal } = input;
  const { request, copyErrors } = await withDefaultPolicyCopies(
    cluster,
    buildWorkloadRequest(input),
    spec.clusterOptions.allow,
    signal,
  );
  const discovery = await readNamespaceUntilTransientErrorsClear(input, request, spec.readyTimeoutMs);
  if (discovery.kind === 'failed') return problem(toApiErrorFinding(discovery.problem, discovery.what, cluster.server));
  const { cache } = discovery;
  const namespaceFinding = await checkEmptyNamespace(cluster, cache, namespace, signal, spec.manifest !== null);
  if (namespaceFinding !== null) return problem(namespaceFinding);
  return ok({ request: await withInferredService(input, request, cache), cache, copyErrors });
};

interface DiscoveryInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
  readonly log?: (entry: JournalEntry) => void;
}

type DiscoveryResult = Awaited<ReturnType<typeof readObjects>>;

/** Transient errors get this long to clear even with a shorter `ready-timeout`, because a deletion may need it. */
const MIN_TRANSIENT_WAIT_MS: Ms = 120_000;
/** A release with `skip-analysis` is urgent, and can go on without a canary. */
const HOTFIX_WAIT_MS: Ms = 30_000;
const DISCOVERY_POLL_MS: Ms = 5_000;

/** Returns the first error if all errors are transient, and otherwise null. */
const findTransientError = (cache: ObjectCache, workload: Workload, request: WorkloadRequest): Finding | null => {
  // An ambiguous Service is ignored here, because the route may identify the right one later.
  const errors = workload
    .resolve(cache, request)
    .findings.filter(({ severity, code }) => severity === 'error' && code !== 'ambiguous-service');
  return errors.every(({ expectedRecovery }) => expectedRecovery !== undefined) ? (errors[0] ?? null) : null;
};

/**
 * Reads the namespace, waiting until stable's new pods are ready and terminating objects are gone. Otherwise a release
 * that follows a scale-up, a node change or another release would need a manual re-run.
 */
export const readNamespaceUntilTransientErrorsClear = async (
  { cluster, workload, signal, clock, log }: DiscoveryInput,
  request: WorkloadRequest,
  readyTimeoutMs: Ms,
): Promise<DiscoveryResult> => {
  const readNamespace = (): Promise<DiscoveryResult> => readObjects(cluster, workload.discoveryReads(request), signal);
  let discovery = await readNamespace();
  if (clock === undefined || log === undefined) return discovery;
  const waitMs = request.skipsAnalysis ? HOTFIX_WAIT_MS : Math.max(MIN_TRANSIENT_WAIT_MS, readyTimeoutMs);
  const deadline = clock.now() + waitMs;
  for (let isLogged = false; discovery.kind === 'read' && !signal.aborted; isLogged = true) {
    const transientError = findTransientError(discovery.cache, workload, request);
    const now = clock.now();
    if (transientError === null || now >= deadline) return discovery;
    const text = `${withoutFullStop(transientError.message)}. Waiting up to ${waitMs / 1000}s`;
    if (!isLogged) log({ at: now, group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(now + DISCOVERY_POLL_MS, signal).catch(() => undefined);
    discovery = await readNamespace();
  }
  return discovery;
};
