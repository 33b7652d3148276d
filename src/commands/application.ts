// `run`, `plan` and `rollback` of a whole application: what happens before pre-flight, and releases without a canary.

import type { Application } from '../application/application.ts';
import { releaseDirectly } from '../application/direct.ts';
import { isPending } from '../application/helm/client.ts';
import { isOwnRevision, recoverHelm } from '../application/helm/recover.ts';
import { createRequest } from '../application/objects/apply.ts';
import { imagesOf } from '../application/objects/workloads.ts';
import { canarySpec, withApplication, withPlannedObjects } from '../application/plan/canary.ts';
import { type ApplicationPlan, planApplication, withoutCanary } from '../application/plan/plan.ts';
import { type Planning, pendingFinding } from '../application/plan/wanted.ts';
import { createEarly } from '../application/tasks/objects.ts';
import { deadline, type Work } from '../application/tasks/task.ts';
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, warningText } from '../findings/finding.ts';
import { isMoving } from '../kube/objects/image-name.ts';
import { DEPLOYMENT, type KubeObject, NAMESPACE, objectRef, refText } from '../kube/objects/objects.ts';
import { roleYaml } from '../kube/objects/rbac.ts';
import type { StateStore } from '../ports/state-store.ts';
import type { Preflight } from '../preflight/preflight.ts';
import { changeLines } from '../rollout/model/application.ts';
import type { FirstRelease, Subject } from '../rollout/model/outcome.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { refused } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { keepLease, releaseLock, withLease } from '../rollout/reconciler/lease.ts';
import { pause } from '../rollout/reconciler/retry.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { lockHeld } from './recovery.ts';

interface Input extends Dependencies {
  readonly spec: Spec;
  readonly rolloutId: string;
  readonly store: StateStore;
  readonly files: Application;
}

const logger =
  ({ log, clock }: Input, level: 'info' | 'warning' = 'info') =>
  (text: string): void =>
    log({ at: clock.now(), group: 'Application', level, text });

/** A pending Helm revision is recovered if a killed run of this action left it. null: nothing is pending any more. */
const recoverRelease = async (
  input: Input,
  subject: Subject & { readonly namespace: string },
  until: number,
): Promise<Released | null> => {
  const { files, cluster, store, clock, spec } = input;
  const helm = files.helm(subject.namespace);
  const history = helm?.ok ? await helm.value.history() : null;
  const latest = history?.ok ? history.value.at(-1) : undefined;
  if (!helm?.ok || latest === undefined || !isPending(latest)) return null;
  const [stable, state] = await Promise.all([
    cluster.read(objectRef(DEPLOYMENT, subject.namespace, spec.deployment), deadline()),
    store.load(deadline()),
  ]);
  // A first install has no Deployment to mark, and leaves only its lock.
  const isOwn =
    isOwnRevision(stable.kind === 'ok' ? stable.value : null, latest) ||
    (latest.number === 1 && state.kind === 'none' && state.lock !== null);
  if (!isOwn || spec.command === 'plan')
    return released(refused([pendingFinding(helm.value, subject.namespace, latest)], subject));
  const acquired = await store.acquire(input.holder, AbortSignal.timeout(120_000));
  if (acquired.kind === 'failed')
    return released(refused([problemFinding(acquired.problem, 'the lock', cluster.server)], subject));
  if (acquired.kind === 'held') {
    if (clock.now() >= until || input.cancelled.aborted) return released(lockHeld(acquired, subject));
    await pause(clock, 2_000);
    return recoverRelease(input, subject, until);
  }
  const over = new AbortController();
  const keeper = keepLease(input, over.signal, () => undefined);
  const recovered = await recoverHelm(helm.value, clock, logger(input)).finally(() => over.abort());
  await keeper;
  await releaseLock(input, acquired.rollout === null ? 'delete' : 'keep');
  return recovered.ok ? null : released(refused([recovered.problem], subject));
};

/** Reads the chart or the manifests. Their digest tells whether an open rollout is this release. */
export const loadApplication = async (input: Input, namespace: string): Promise<Spec | Released> => {
  const { spec, files, clock } = input;
  if (spec.application === undefined) return spec;
  const subject = { namespace, deployment: spec.deployment, images: spec.images.map(({ image }) => image) };
  const helm = files.helm(namespace);
  const other = helm?.ok ? helm.value.command.namespace : null;
  if (other !== null && other !== namespace) {
    const message = `\`helm\` is for the namespace ${other}, and \`namespace\` is ${namespace}`;
    return released(refused([finding('helm-arguments', 'helm', message, 'Remove one of them')], subject));
  }
  const ended = await recoverRelease(input, subject, clock.now() + spec.lockWaitMs);
  if (ended !== null || spec.command === 'rollback') return ended ?? { ...spec, namespace };
  const history = helm?.ok ? await helm.value.history() : null;
  if (history?.ok === false) return released(refused([history.problem], subject));
  const source = await files.source(namespace, history?.value.length === 0, subject.images);
  if (!source.ok) return released(refused(source.problem, subject));
  return { ...spec, namespace, application: { ...spec.application, digest: source.value.digest } };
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
export const checkApplication = async <Given extends Input>(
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
  if (checked.kind === 'ready' && spec.command !== 'plan') changeLines(whole.plan).forEach(logger(input));
  if (checked.kind !== 'unchanged') return withApplication(checked, planning, whole);
  const moving = withoutAcknowledged(whole.plan.isFirst ? [] : movingTags(whole.main), spec.surroundings.allow);
  if (!whole.isDue) return { ...checked, left: [...checked.left, ...moving] };
  const plan = withoutCanary(whole.plan, spec.deployment);
  return { kind: 'direct', planned: { ...whole, plan, warnings: [...whole.warnings, ...moving] } };
};

/** The lock is kept in the namespace, so a first install creates that before anything else. */
const createNamespace = async ({ cluster, files }: Input, work: Work): Promise<void> => {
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
  input: Input,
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
  const end = (
    status: FirstRelease['status'],
    reason: Reason,
    findings: readonly Finding[] = planned.warnings,
  ): Released => {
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
  const warn = logger(input, 'warning');
  planned.warnings.map(warningText).forEach(warn);
  const failure = await withLease(input, (lockLoss) =>
    releaseDirectly(work, { cancelled, lockLoss, timeoutMs: spec.timeoutMs, warn }),
  );
  if (failure === null) return end('promoted', { code: 'completed', text: why, metric: null });
  const { reason, isRolledBack } = failure;
  return end(!isRolledBack ? 'halted' : reason.code === 'cancelled' ? 'aborted' : 'rolled-back', reason);
};
