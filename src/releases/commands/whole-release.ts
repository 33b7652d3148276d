// Implements `run`, `plan` and `rollback` for a Helm chart or a set of manifests. This file covers the steps before the
// pre-flight checks, and releases that need no canary.

import { createApiTimeout } from '../../base/calls/retry.ts';
import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import {
  createFinding,
  type Finding,
  formatNoteLine,
  formatWarningText,
  reportTo,
  type Snippet,
  toStoredWarning,
} from '../../base/findings/finding.ts';
import { withoutFullStop } from '../../base/findings/sentence.ts';
import { isUpdateUnfinished, parseDeployment } from '../../base/kube/deployment.ts';
import { DEPLOYMENT, NAMESPACE } from '../../base/kube/objects.ts';
import { formatRoleYaml } from '../../base/kube/rbac.ts';
import { createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { listWorkloadImages } from '../../base/kube/workloads.ts';
import { type FirstRelease, type JobResult, type RunOutcome, toJobResult } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Reason } from '../../base/model/reason.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import type { Spec } from '../../base/model/spec.ts';
import { describeObjectChanges, isRollbackPlan } from '../../base/model/whole-release.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { type JobDependencies, runWhileHoldingLease } from '../../core/rollout/run.ts';
import type { WholeReleasePlan } from '../whole-release/plan.ts';
import type { TaskContext, WholeRelease } from '../whole-release/run.ts';
import { applyWithoutCanary, buildCreateBeforeCanaryTask, buildCreateRequest } from '../whole-release/run.ts';
import { recoverPendingHelmRelease } from './pending-release.ts';
import type { DirectReleasePlan } from './release-input.ts';
import { listOtherDeployments, type TurnInput } from './turns.ts';
import { verifyNamedDeployments } from './verify-stable.ts';
import { createWholeReleaseLogger } from './whole-release-logger.ts';
import { listPausedRollbacks } from './without-canary.ts';

export interface WholeReleaseInput extends JobDependencies, Pick<TurnInput, 'openStateStore'> {
  readonly spec: Spec;
  readonly run: RunInfo;
  readonly rolloutId: string;
  readonly store: StateStore;
  readonly files: WholeRelease;
}

/**
 * Loads the Helm chart or the manifests, and adds their digest to the spec. Comparing digests shows whether an open
 * rollout is releasing the same version.
 */
export const loadHelmChartOrManifests = async (
  input: WholeReleaseInput,
  namespace: string,
): Promise<Result<Spec, JobResult>> => {
  const { spec, files } = input;
  if (spec.wholeRelease === undefined) return ok(spec);
  const subject = { namespace, deployment: spec.deployment, images: spec.images.map(({ image }) => image) };
  const reject = (findings: readonly Finding[]) => problem(toJobResult(rejectWithFindings(findings, subject)));

  const helm = files.getHelmClient(namespace);
  if (helm?.ok) {
    const helmNamespace = helm.value.command.namespace;
    if (helmNamespace !== null && helmNamespace !== namespace) {
      const message = `\`helm\` is for the namespace ${helmNamespace}, and \`namespace\` is ${namespace}`;
      return reject([createFinding('helm-arguments', { where: 'helm', message, advice: 'Remove one of them' })]);
    }
    const rejection = await recoverPendingHelmRelease(input, helm.value, subject);
    if (rejection !== null) return problem(rejection);
  }
  if (spec.command === 'rollback') return ok({ ...spec, namespace });

  let isFirstInstall = false;
  if (helm?.ok) {
    const history = await helm.value.readHistory();
    if (!history.ok) return reject([history.problem]);
    isFirstInstall = history.value.length === 0;
    // The deployed Helm revision is read only so that its secrets are masked in the log. With `--reuse-values`, Helm's
    // error messages may quote values from that revision.
    const deployedRevision = history.value.findLast(({ status }) => status === 'deployed');
    if (deployedRevision !== undefined) await files.readRevision(helm.value, deployedRevision.number);
  }
  const source = await files.loadSource(namespace, isFirstInstall, subject.images);
  if (!source.ok) return reject(source.problem);
  const { digest, digestAliases } = source.value;
  const wholeRelease = { ...spec.wholeRelease, digest, ...(digestAliases && { digestAliases }) };
  return ok({ ...spec, namespace, wholeRelease });
};

/**
 * Lists the other Deployments in the chart or the manifests. For a Helm rollback, they are taken from the latest
 * revision.
 */
export const findOtherDeployments = async (
  { spec, files }: WholeReleaseInput,
  namespace: string,
): Promise<readonly ObjectRef[]> => {
  const helm = files.getHelmClient(namespace);
  if (spec.command === 'plan' || (helm === null && !spec.wholeRelease?.applyPaths.length)) return [];
  if (spec.command !== 'rollback' || !helm?.ok) {
    const source = await files.loadSource(namespace);
    return source.ok ? listOtherDeployments(source.value.objects, namespace, spec.deployment) : [];
  }
  const history = await helm.value.readHistory();
  const latestRevision = history.ok ? history.value.at(-1) : undefined;
  if (latestRevision === undefined) return [];
  const revision = await files.readRevision(helm.value, latestRevision.number);
  return revision.ok ? listOtherDeployments(revision.value.objects, namespace, spec.deployment) : [];
};

const buildTaskContextWithoutCanary = (
  input: WholeReleaseInput,
  { planned }: DirectReleasePlan,
  namespace: string,
): TaskContext => ({
  wholeRelease: input.files,
  plan: planned.plan,
  stable:
    planned.namedDeployments.find(({ live }) => live !== null)?.ref ??
    createObjectRef(DEPLOYMENT, namespace, input.spec.deployment),
  rolloutId: input.rolloutId,
  readyTimeoutMs: input.spec.readyTimeoutMs,
  skipsCanary: planned.canaries.length > 0,
  pausedStables:
    planned.canaries.length === 0
      ? listPausedRollbacks(planned)
      : planned.canaries.filter(({ stable }) => parseDeployment(stable).paused).map(({ ref }) => ref),
  updatingStables: planned.namedDeployments
    .filter(({ live }) => live && (isRollbackPlan(planned.plan) || isUpdateUnfinished(live)))
    .map(({ ref }) => ref),
  rolloutPlan: null,
  run: input.run,
  memberPlans: [],
  log: createWholeReleaseLogger(input),
});

/**
 * Creates the namespace if it is among the new objects of the chart or the manifests, or if `helm` has
 * `--create-namespace`.
 */
export const createNamespaceIfRequested = async (
  input: WholeReleaseInput,
  release: DirectReleasePlan,
  namespace: string,
): Promise<void> => {
  const { cluster, files } = input;
  const ref = createObjectRef(NAMESPACE, '', namespace);
  const helm = files.getHelmClient(namespace);
  const namespaceChange = release.planned.plan.changes.find(
    (change) => change.action === 'create' && change.ref.kind === ref.kind && change.ref.name === namespace,
  );
  if (namespaceChange !== undefined) {
    await buildCreateBeforeCanaryTask(buildTaskContextWithoutCanary(input, release, namespace), namespaceChange).run(0);
    return;
  }
  if (!helm?.ok || !helm.value.command.hasFlag('--create-namespace')) return;
  const liveNamespace = await cluster.read(ref, createApiTimeout());
  if (liveNamespace.kind !== 'missing') return;
  const object = { apiVersion: 'v1', kind: ref.kind, metadata: { name: namespace, labels: { name: namespace } } };
  await cluster.send(buildCreateRequest(ref, object), { dryRun: false, signal: createApiTimeout() });
};

export const explainWhyNoCanary = ({ planned: { plan, canaries }, obstacle }: DirectReleasePlan): string => {
  if (obstacle !== undefined) return `No canary can be placed. ${withoutFullStop(obstacle.message)}`;
  if (plan.isFirst) return 'This is the first release, so there is no stable to compare a canary with';
  if (canaries.length > 0) return 'Stable already had this version, so there is nothing for a canary to test';
  return "Stable's pods do not change, so there is nothing for a canary to test";
};

export const listPlannedImages = (spec: Spec, { namedDeployments }: WholeReleasePlan): readonly string[] => {
  const released = namedDeployments.flatMap(({ plannedObject }) =>
    listWorkloadImages(plannedObject?.afterRelease ?? null),
  );
  return [...new Set([...spec.images, ...released].map(({ image }) => image))];
};

const buildOutcomeOfReleaseWithoutCanary = (
  { spec, rolloutId }: WholeReleaseInput,
  { planned, obstacle }: DirectReleasePlan,
  namespace: string,
  { status, reason, times, findings, role }: Pick<FirstRelease, 'status' | 'reason' | 'times' | 'findings' | 'role'>,
): RunOutcome => {
  const images = listPlannedImages(spec, planned);
  const subject = { namespace, deployment: spec.deployment, images };
  return {
    kind: 'first-release',
    status,
    reason,
    subject,
    rolloutId,
    times,
    findings,
    role,
    wholeRelease: planned.plan,
    ...(obstacle && { noCanaryCause: 'no-canary' }),
  };
};

/** Builds the outcome of `command: plan` for a release that needs no canary. */
export const buildPlanOutcomeWithoutCanary = (
  input: WholeReleaseInput,
  release: DirectReleasePlan,
  namespace: string,
): RunOutcome =>
  buildOutcomeOfReleaseWithoutCanary(input, release, namespace, {
    status: 'planned',
    reason: { code: 'planned', text: explainWhyNoCanary(release), metric: null },
    times: null,
    findings: release.planned.warnings,
    role: formatRoleYaml(release.planned.permissions, namespace),
  });

/**
 * Applies all changes of the Helm chart or the manifests at once. The caller must hold the lock, which this function
 * releases.
 */
export const runReleaseWithoutCanary = async (
  input: WholeReleaseInput,
  release: DirectReleasePlan,
  namespace: string,
  startedAt: Ms,
  olderRunWarning: Finding | null,
): Promise<JobResult> => {
  const { spec, clock, cancelSignal } = input;
  const { planned, podTemplate } = release;
  const context = buildTaskContextWithoutCanary(input, release, namespace);
  const logWarning = createWholeReleaseLogger(input, 'warning');
  const explanation = explainWhyNoCanary(release);
  for (const line of [explanation, ...describeObjectChanges(planned.plan)]) context.log(line);
  const orderWarnings = withoutAllowedWarnings(
    olderRunWarning === null ? [] : [olderRunWarning],
    spec.clusterOptions.allow,
  );
  const findings = [...orderWarnings, ...planned.warnings];
  for (const finding of findings) {
    if (finding.severity === 'note') context.log(formatNoteLine(finding));
    else logWarning(formatWarningText(finding));
  }

  const report = reportTo(findings);
  const reportLeftOver = (message: string, snippet?: Snippet): void => {
    report('application-left-over', { where: planned.plan.via, message, ...(snippet && { snippet }) });
    logWarning(toStoredWarning(message, snippet));
  };
  const failure = await runWhileHoldingLease(input, (checkLockLoss) =>
    applyWithoutCanary(context, {
      cancelSignal,
      checkLockLoss,
      timeoutMs: spec.timeoutMs,
      warn: reportLeftOver,
      podTemplate,
    }),
  );

  const finish = (status: FirstRelease['status'], reason: Reason): JobResult => {
    const times = { startedAt, finishedAt: clock.now() };
    return toJobResult(
      buildOutcomeOfReleaseWithoutCanary(input, release, namespace, { status, reason, times, findings, role: null }),
    );
  };
  if (failure === null) {
    const mismatch = await verifyNamedDeployments(input, planned);
    if (mismatch !== null) return finish('halted', mismatch);
    return finish('promoted', { code: 'completed', text: explanation, metric: null });
  }
  if (!failure.isRolledBack) return finish('halted', failure.reason);
  return finish(failure.reason.code === 'cancelled' ? 'aborted' : 'rolled-back', failure.reason);
};
