// Implements `run`, `plan` and `rollback` for a Helm chart or a set of manifests: the steps before the pre-flight
// checks, and releases that need no canary.

import { withoutAllowedWarnings } from '../findings/allow.ts';
import { createFinding, type Finding, formatWarningText } from '../findings/finding.ts';
import { hasMovingTag } from '../kube/objects/image-name.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  type KubeObject,
  NAMESPACE,
  type ObjectRef,
} from '../kube/objects/objects.ts';
import { formatRoleYaml } from '../kube/objects/rbac.ts';
import { describeApplicationChanges } from '../model/application.ts';
import type { FirstRelease } from '../model/outcome.ts';
import type { Reason } from '../model/reason.ts';
import { buildRejectionFromFindings } from '../model/rejection.ts';
import type { Spec } from '../model/spec.ts';
import type { StateStore } from '../ports/state-store.ts';
import type { PreflightResult } from '../preflight/preflight.ts';
import type { JobDependencies } from '../rollout/reconciler/context.ts';
import { runWhileHoldingLease } from '../rollout/reconciler/lease.ts';
import { type JobResult, toJobResult } from '../rollout/reconciler/run-to-end.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import type { Application } from '../whole-release/application.ts';
import { applyWithoutCanary } from '../whole-release/direct.ts';
import { buildCreateObjectRequest } from '../whole-release/objects/apply.ts';
import { listWorkloadImages } from '../whole-release/objects/workloads.ts';
import { addApplicationToPreflight, buildCanarySpec, overlayPlannedObjects } from '../whole-release/plan/canary.ts';
import { type ApplicationPlan, planApplication, toPlanWithoutCanary } from '../whole-release/plan/plan.ts';
import type { PlanningContext } from '../whole-release/plan/planning.ts';
import { buildCreateBeforeCanaryTask } from '../whole-release/tasks/early-objects.ts';
import { repairFieldManagers } from '../whole-release/tasks/hand-over.ts';
import { createApiTimeoutSignal, type TaskContext } from '../whole-release/tasks/task.ts';
import { recoverPendingHelmRelease } from './pending-release.ts';
import { listOtherDeployments, type TurnInput } from './turns.ts';

export interface ApplicationInput extends JobDependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly rolloutId: string;
  readonly store: StateStore;
  readonly files: Application;
}

const createApplicationLogger =
  ({ log, clock }: ApplicationInput, level: 'info' | 'warning' = 'info') =>
  (text: string): void =>
    log({ at: clock.now(), group: 'Application', level, text });

/**
 * Loads the Helm chart or the manifests, and adds their digest to the spec. The digest identifies whether an open
 * rollout is the same release.
 */
export const loadApplication = async (input: ApplicationInput, namespace: string): Promise<Spec | JobResult> => {
  const { spec, files } = input;
  if (spec.application === undefined) return spec;
  const subject = { namespace, deployment: spec.deployment, images: spec.images.map(({ image }) => image) };
  const helm = files.helm(namespace);
  const helmNamespace = helm?.ok ? helm.value.command.namespace : null;
  if (helmNamespace !== null && helmNamespace !== namespace) {
    const message = `\`helm\` is for the namespace ${helmNamespace}, and \`namespace\` is ${namespace}`;
    return toJobResult(
      buildRejectionFromFindings([createFinding('helm-arguments', 'helm', message, 'Remove one of them')], subject),
    );
  }
  const earlyResult = helm?.ok ? await recoverPendingHelmRelease(input, helm.value, subject) : null;
  if (earlyResult !== null || spec.command === 'rollback') return earlyResult ?? { ...spec, namespace };
  const history = helm?.ok ? await helm.value.history() : null;
  if (history?.ok === false) return toJobResult(buildRejectionFromFindings([history.problem], subject));
  // Reading the deployed revision registers its secrets for masking, because Helm's error may quote a value that
  // `--reuse-values` takes from it.
  const deployedRevision = history?.value.findLast(({ status }) => status === 'deployed');
  if (helm?.ok && deployedRevision !== undefined) await files.revision(helm.value, deployedRevision.number);
  const source = await files.source(namespace, history?.value.length === 0, subject.images);
  if (!source.ok) return toJobResult(buildRejectionFromFindings(source.problem, subject));
  const { digest, earlierDigest } = source.value;
  return { ...spec, namespace, application: { ...spec.application, digest, ...(earlierDigest && { earlierDigest }) } };
};

/**
 * Lists the other Deployments in the chart or the manifests. For a Helm rollback, they are taken from the latest
 * revision.
 */
export const findOtherDeployments = async (
  { spec, files }: ApplicationInput,
  namespace: string,
): Promise<readonly ObjectRef[]> => {
  const helm = files.helm(namespace);
  if (spec.command === 'plan' || (helm === null && !spec.application?.apply.length)) return [];
  if (spec.command !== 'rollback' || !helm?.ok) {
    const source = await files.source(namespace);
    return source.ok ? listOtherDeployments(source.value.objects, namespace, spec.deployment) : [];
  }
  const history = await helm.value.history();
  const latestRevision = history.ok ? history.value.at(-1) : undefined;
  const revision = latestRevision && (await files.revision(helm.value, latestRevision.number));
  return revision?.ok ? listOtherDeployments(revision.value.objects, namespace, spec.deployment) : [];
};

export interface DirectReleasePlan {
  readonly kind: 'direct';
  readonly planned: ApplicationPlan;
}

/**
 * Warns about tags such as `latest`. The manifests still name the same image, so a new build pushed under that tag is
 * not released.
 */
const checkMovingTags = (deployment: KubeObject | null): readonly Finding[] =>
  listWorkloadImages(deployment)
    .filter(({ image }) => hasMovingTag(image))
    .map(({ image }) =>
      createFinding(
        'image-mutable-tag',
        'image',
        `If ${image} was pushed again, that build was not released`,
        'Give each build its own tag, such as the commit, or use its digest',
      ),
    );

/**
 * Plans the application's changes, and runs the pre-flight checks on its Deployment if there is anything for a canary
 * to test.
 */
export const runApplicationPreflight = async <Input extends ApplicationInput>(
  input: Input,
  namespace: string,
  runPreflight: (input: Input) => Promise<PreflightResult>,
): Promise<PreflightResult | DirectReleasePlan> => {
  const { spec, cluster, rolloutId, cancelled: signal } = input;
  if (spec.application === undefined && (spec.command !== 'rollback' || spec.workload !== undefined))
    return runPreflight(input);
  const ref = createObjectRef(DEPLOYMENT, namespace, spec.deployment);
  const stableResult = await cluster.read(ref, signal);
  if (stableResult.kind !== 'ok' && stableResult.kind !== 'missing')
    return spec.application === undefined
      ? runPreflight(input)
      : { kind: 'rejected', findings: [toApiErrorFinding(stableResult, formatObjectRef(ref), cluster.server)] };
  const stable = stableResult.kind === 'ok' ? stableResult.value : null;
  const planning: PlanningContext = { application: input.files, spec, namespace, rolloutId, stable, signal };
  const planResult = await planApplication(
    planning,
    input.routers.flatMap(({ kinds }) => kinds),
  );
  if (!planResult.ok) return { kind: 'rejected', findings: planResult.problem };
  if (planResult.value === null) return runPreflight(input);
  const applicationPlan = {
    ...planResult.value,
    warnings: withoutAllowedWarnings(planResult.value.warnings, spec.surroundings.allow),
  };
  const specForCanary = buildCanarySpec(planning, applicationPlan);
  const preflightResult: PreflightResult =
    specForCanary === null
      ? { kind: 'unchanged', left: applicationPlan.warnings }
      : await runPreflight({ ...input, spec: specForCanary, cluster: overlayPlannedObjects(cluster, applicationPlan) });
  if (applicationPlan.plan.via === 'helm' && spec.command !== 'plan' && preflightResult.kind !== 'rejected')
    await repairFieldManagers(cluster, applicationPlan.items, createApplicationLogger(input));
  if (preflightResult.kind === 'ready' && spec.command !== 'plan')
    describeApplicationChanges(applicationPlan.plan).forEach(createApplicationLogger(input));
  if (preflightResult.kind !== 'unchanged')
    return addApplicationToPreflight(preflightResult, planning, applicationPlan);
  const movingTagWarnings = withoutAllowedWarnings(
    applicationPlan.plan.isFirst ? [] : checkMovingTags(applicationPlan.main),
    spec.surroundings.allow,
  );
  if (!applicationPlan.hasChanges) return { ...preflightResult, left: [...preflightResult.left, ...movingTagWarnings] };
  const plan = toPlanWithoutCanary(applicationPlan.plan, spec.deployment);
  return {
    kind: 'direct',
    planned: { ...applicationPlan, plan, warnings: [...applicationPlan.warnings, ...movingTagWarnings] },
  };
};

/** The lock is stored in the namespace, so a first install creates the namespace before anything else. */
const createNamespaceIfRequested = async (
  { cluster, files }: ApplicationInput,
  context: TaskContext,
): Promise<void> => {
  const { namespace } = context.stable;
  const ref = createObjectRef(NAMESPACE, '', namespace);
  const helm = files.helm(namespace);
  const namespaceChange = context.plan.changes.find(
    (change) => change.action === 'create' && change.ref.kind === ref.kind && change.ref.name === namespace,
  );
  if (namespaceChange !== undefined) await buildCreateBeforeCanaryTask(context, namespaceChange).run(0);
  else if (
    helm?.ok &&
    helm.value.command.has('--create-namespace') &&
    (await cluster.read(ref, createApiTimeoutSignal())).kind === 'missing'
  ) {
    const object = { apiVersion: 'v1', kind: ref.kind, metadata: { name: namespace, labels: { name: namespace } } };
    await cluster.send(buildCreateObjectRequest(ref, object), { dryRun: false, signal: createApiTimeoutSignal() });
  }
};

export const runReleaseWithoutCanary = async (
  input: ApplicationInput,
  { planned }: DirectReleasePlan,
  namespace: string,
  acquireLock: () => Promise<{ readonly token: string } | { readonly ended: JobResult }>,
): Promise<JobResult> => {
  const { spec, clock, rolloutId, cancelled } = input;
  const { plan, main, permissions } = planned;
  const subject = {
    namespace,
    deployment: spec.deployment,
    images: [...new Set([...spec.images, ...listWorkloadImages(main)].map(({ image }) => image))],
  };
  const explanation = plan.isFirst
    ? 'This is the first release, so there is no stable to compare a canary with'
    : "Stable's pods do not change, so there is nothing for a canary to test";
  const startedAt = clock.now();
  const findings = [...planned.warnings];
  const buildReleaseResult = (status: FirstRelease['status'], reason: Reason): JobResult => {
    const isPlan = status === 'planned';
    const times = isPlan ? null : { startedAt, finishedAt: clock.now() };
    return toJobResult({
      kind: 'first-release',
      status,
      reason,
      subject,
      rolloutId,
      times,
      findings,
      role: isPlan ? formatRoleYaml(permissions, namespace) : null,
      application: plan,
    });
  };
  if (spec.command === 'plan')
    return buildReleaseResult('planned', { code: 'planned', text: explanation, metric: null });
  const stable = createObjectRef(DEPLOYMENT, namespace, spec.deployment);
  const context: TaskContext = {
    application: input.files,
    plan,
    stable,
    rolloutId,
    readyMs: spec.readyTimeoutMs,
    rollout: null,
    log: createApplicationLogger(input),
  };
  if (plan.isFirst) await createNamespaceIfRequested(input, context);
  const lockResult = await acquireLock();
  if ('ended' in lockResult) return lockResult.ended;
  [explanation, ...describeApplicationChanges(plan)].forEach(context.log);
  planned.warnings.map(formatWarningText).forEach(createApplicationLogger(input, 'warning'));
  const reportLeftOver = (note: string): void => {
    const [message = '', ...command] = note.split('\n');
    findings.push(createFinding('application-left-over', plan.via, message, command.join('\n') || null));
    createApplicationLogger(input, 'warning')(note);
  };
  const failure = await runWhileHoldingLease(input, (lockLoss) =>
    applyWithoutCanary(context, { cancelled, lockLoss, timeoutMs: spec.timeoutMs, warn: reportLeftOver }),
  );
  if (failure === null) return buildReleaseResult('promoted', { code: 'completed', text: explanation, metric: null });
  const { reason, isRolledBack } = failure;
  return buildReleaseResult(!isRolledBack ? 'halted' : reason.code === 'cancelled' ? 'aborted' : 'rolled-back', reason);
};
