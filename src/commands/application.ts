// `run`, `plan` and `rollback` of a whole application: what happens before pre-flight, and releases without a canary.

import type { Application } from '../application/application.ts';
import { releaseDirectly } from '../application/direct.ts';
import { createRequest } from '../application/objects/apply.ts';
import { imagesOf } from '../application/objects/workloads.ts';
import { canarySpec, withApplication, withPlannedObjects } from '../application/plan/canary.ts';
import { type ApplicationPlan, planApplication, withoutCanary } from '../application/plan/plan.ts';
import type { Planning } from '../application/plan/planning.ts';
import { createEarly } from '../application/tasks/early-objects.ts';
import { repairObjects } from '../application/tasks/hand-over.ts';
import { deadline, type Work } from '../application/tasks/task.ts';
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, warningText } from '../findings/finding.ts';
import { isMoving } from '../kube/objects/image-name.ts';
import { DEPLOYMENT, type KubeObject, NAMESPACE, type ObjectRef, objectRef, refText } from '../kube/objects/objects.ts';
import { roleYaml } from '../kube/objects/rbac.ts';
import type { StateStore } from '../ports/state-store.ts';
import type { Preflight } from '../preflight/preflight.ts';
import { changeLines } from '../rollout/model/application.ts';
import type { FirstRelease } from '../rollout/model/outcome.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { refused } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { withLease } from '../rollout/reconciler/lease.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { settlePendingRelease } from './pending-release.ts';
import { listOtherDeployments, type TurnInput } from './turns.ts';

export interface ApplicationInput extends Dependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly rolloutId: string;
  readonly store: StateStore;
  readonly files: Application;
}

const logger =
  ({ log, clock }: ApplicationInput, level: 'info' | 'warning' = 'info') =>
  (text: string): void =>
    log({ at: clock.now(), group: 'Application', level, text });

/** Reads the chart or the manifests. Their digest tells whether an open rollout is this release. */
export const loadApplication = async (input: ApplicationInput, namespace: string): Promise<Spec | Released> => {
  const { spec, files } = input;
  if (spec.application === undefined) return spec;
  const subject = { namespace, deployment: spec.deployment, images: spec.images.map(({ image }) => image) };
  const helm = files.helm(namespace);
  const other = helm?.ok ? helm.value.command.namespace : null;
  if (other !== null && other !== namespace) {
    const message = `\`helm\` is for the namespace ${other}, and \`namespace\` is ${namespace}`;
    return released(refused([finding('helm-arguments', 'helm', message, 'Remove one of them')], subject));
  }
  const ended = helm?.ok ? await settlePendingRelease(input, helm.value, subject) : null;
  if (ended !== null || spec.command === 'rollback') return ended ?? { ...spec, namespace };
  const history = helm?.ok ? await helm.value.history() : null;
  if (history?.ok === false) return released(refused([history.problem], subject));
  // Helm's error may quote a value that `--reuse-values` takes from there.
  const deployed = history?.value.findLast(({ status }) => status === 'deployed');
  if (helm?.ok && deployed !== undefined) await files.revision(helm.value, deployed.number);
  const source = await files.source(namespace, history?.value.length === 0, subject.images);
  if (!source.ok) return released(refused(source.problem, subject));
  const { digest, earlierDigest } = source.value;
  return { ...spec, namespace, application: { ...spec.application, digest, ...(earlierDigest && { earlierDigest }) } };
};

/** The other Deployments of the chart or the manifests. A rollback by Helm writes those of the latest revision. */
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
  const latest = history.ok ? history.value.at(-1) : undefined;
  const revision = latest && (await files.revision(helm.value, latest.number));
  return revision?.ok ? listOtherDeployments(revision.value.objects, namespace, spec.deployment) : [];
};

export interface DirectReady {
  readonly kind: 'direct';
  readonly planned: ApplicationPlan;
}

/** The files name the same image, so a new build under its tag changes nothing. */
const movingTags = (main: KubeObject | null): readonly Finding[] =>
  imagesOf(main)
    .filter(({ image }) => isMoving(image))
    .map(({ image }) =>
      finding(
        'image-mutable-tag',
        'image',
        `If ${image} was pushed again, that build was not released`,
        'Give each build its own tag, such as the commit, or use its digest',
      ),
    );

/** Plans the application, and runs `check` on its Deployment if a canary has anything to test. */
export const checkApplication = async <Given extends ApplicationInput>(
  input: Given,
  namespace: string,
  check: (input: Given) => Promise<Preflight>,
): Promise<Preflight | DirectReady> => {
  const { spec, cluster, rolloutId, cancelled: signal } = input;
  if (spec.application === undefined && (spec.command !== 'rollback' || spec.workload !== undefined))
    return check(input);
  const ref = objectRef(DEPLOYMENT, namespace, spec.deployment);
  const found = await cluster.read(ref, signal);
  if (found.kind !== 'ok' && found.kind !== 'missing')
    return spec.application === undefined
      ? check(input)
      : { kind: 'rejected', findings: [problemFinding(found, refText(ref), cluster.server)] };
  const stable = found.kind === 'ok' ? found.value : null;
  const planning: Planning = { application: input.files, spec, namespace, rolloutId, stable, signal };
  const planned = await planApplication(
    planning,
    input.routers.flatMap(({ kinds }) => kinds),
  );
  if (!planned.ok) return { kind: 'rejected', findings: planned.problem };
  if (planned.value === null) return check(input);
  const whole = { ...planned.value, warnings: withoutAcknowledged(planned.value.warnings, spec.surroundings.allow) };
  const canary = canarySpec(planning, whole);
  const checked: Preflight =
    canary === null
      ? { kind: 'unchanged', left: whole.warnings }
      : await check({ ...input, spec: canary, cluster: withPlannedObjects(cluster, whole) });
  if (whole.plan.via === 'helm' && spec.command !== 'plan' && checked.kind !== 'rejected')
    await repairObjects(cluster, whole.items, logger(input));
  if (checked.kind === 'ready' && spec.command !== 'plan') changeLines(whole.plan).forEach(logger(input));
  if (checked.kind !== 'unchanged') return withApplication(checked, planning, whole);
  const moving = withoutAcknowledged(whole.plan.isFirst ? [] : movingTags(whole.main), spec.surroundings.allow);
  if (!whole.isDue) return { ...checked, left: [...checked.left, ...moving] };
  const plan = withoutCanary(whole.plan, spec.deployment);
  return { kind: 'direct', planned: { ...whole, plan, warnings: [...whole.warnings, ...moving] } };
};

/** The lock is kept in the namespace, so a first install creates that before anything else. */
const createNamespace = async ({ cluster, files }: ApplicationInput, work: Work): Promise<void> => {
  const { namespace } = work.stable;
  const ref = objectRef(NAMESPACE, '', namespace);
  const helm = files.helm(namespace);
  const own = work.plan.changes.find(
    (change) => change.action === 'create' && change.ref.kind === ref.kind && change.ref.name === namespace,
  );
  if (own !== undefined) await createEarly(work, own).run(0);
  else if (
    helm?.ok &&
    helm.value.command.has('--create-namespace') &&
    (await cluster.read(ref, deadline())).kind === 'missing'
  ) {
    const object = { apiVersion: 'v1', kind: ref.kind, metadata: { name: namespace, labels: { name: namespace } } };
    await cluster.send(createRequest(ref, object), { dryRun: false, signal: deadline() });
  }
};

export const runDirectly = async (
  input: ApplicationInput,
  { planned }: DirectReady,
  namespace: string,
  lock: () => Promise<{ readonly token: string } | { readonly ended: Released }>,
): Promise<Released> => {
  const { spec, clock, rolloutId, cancelled } = input;
  const { plan, main, permissions } = planned;
  const subject = {
    namespace,
    deployment: spec.deployment,
    images: [...new Set([...spec.images, ...imagesOf(main)].map(({ image }) => image))],
  };
  const why = plan.isFirst
    ? 'This is the first release, so there is no stable to compare a canary with'
    : "Stable's pods do not change, so there is nothing for a canary to test";
  const startedAt = clock.now();
  const findings = [...planned.warnings];
  const end = (status: FirstRelease['status'], reason: Reason): Released => {
    const isPlan = status === 'planned';
    const times = isPlan ? null : { startedAt, finishedAt: clock.now() };
    return released({
      kind: 'first-release',
      status,
      reason,
      subject,
      rolloutId,
      times,
      findings,
      role: isPlan ? roleYaml(permissions, namespace) : null,
      application: plan,
    });
  };
  if (spec.command === 'plan') return end('planned', { code: 'planned', text: why, metric: null });
  const stable = objectRef(DEPLOYMENT, namespace, spec.deployment);
  const work: Work = {
    application: input.files,
    plan,
    stable,
    rolloutId,
    readyMs: spec.readyTimeoutMs,
    rollout: null,
    log: logger(input),
  };
  if (plan.isFirst) await createNamespace(input, work);
  const locked = await lock();
  if ('ended' in locked) return locked.ended;
  [why, ...changeLines(plan)].forEach(work.log);
  planned.warnings.map(warningText).forEach(logger(input, 'warning'));
  const warn = (note: string): void => {
    const [message = '', ...command] = note.split('\n');
    findings.push(finding('application-left-over', plan.via, message, command.join('\n') || null));
    logger(input, 'warning')(note);
  };
  const failure = await withLease(input, (lockLoss) =>
    releaseDirectly(work, { cancelled, lockLoss, timeoutMs: spec.timeoutMs, warn }),
  );
  if (failure === null) return end('promoted', { code: 'completed', text: why, metric: null });
  const { reason, isRolledBack } = failure;
  return end(!isRolledBack ? 'halted' : reason.code === 'cancelled' ? 'aborted' : 'rolled-back', reason);
};
