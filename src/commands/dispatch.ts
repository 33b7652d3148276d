// The entry points for the front ends. Each dispatches to the built-in reconciler, or to the external controller
// (Flagger or Argo Rollouts) that owns the workload.

import { NO_METRICS_WARNING_TEXT } from '../config/release/external-controller.ts';
import { finishControllerRelease, sendCommandToController } from '../controllers/commands.ts';
import type { FollowContext } from '../controllers/context.ts';
import { withControllerReleases } from '../controllers/overview.ts';
import { findManagingController, withControllerPermissionHints } from '../controllers/owner.ts';
import { runControllerRelease } from '../controllers/release.ts';
import { isListedInAllowInput } from '../findings/allow.ts';
import { buildInvalidConfigRejection } from '../model/rejection.ts';
import type { ControlSpec } from '../model/spec.ts';
import type { ExternalController } from '../ports/external-controller.ts';
import type { CommandSender, Host, SavedRun } from '../ports/host.ts';
import type { JobDependencies } from '../rollout/reconciler/context.ts';
import { type JobResult, toJobResult } from '../rollout/reconciler/run-to-end.ts';
import type { Ms } from '../util/units.ts';
import { createApplicationDriver } from '../whole-release/driver.ts';
import { loadApplication } from './application.ts';
import { type ControlInput, runStatusCommand, sendRolloutCommand } from './control.ts';
import { pinStableToRunningDigest, resolveMovingTags, withoutMovingTagWarning } from './moving-tag.ts';
import { withApplicationRoleAdvice } from './permissions.ts';
import { finishRolloutInPostStep, type ReleaseInput, recoverEarlierRuns, runCanaryRelease } from './release.ts';
import { runSweepCommand } from './sweep.ts';

/** The adapters that the front end chose to implement the ports. */
export interface Adapters
  extends Omit<JobDependencies, 'holder' | 'cancelled' | 'log' | 'locked' | 'progress' | 'watch' | 'notifier'>,
    Pick<ControlInput, 'storeOf' | 'listOpen'>,
    Pick<ReleaseInput, 'files'> {
  readonly controllers: readonly ExternalController[];
}

/** This value is saved instead of a lock holder for a release run by an external controller, which takes no lock. */
const FOLLOWED_RELEASE_HOLDER = 'follows';

const buildCommandDependencies = (
  { log, cancelled, files, identity, reporters }: Host,
  adapters: Adapters,
): Adapters & JobDependencies & FollowContext => ({
  ...adapters,
  application: createApplicationDriver(adapters.files),
  holder: identity.holder,
  run: identity.run,
  cancelled,
  log: (entry) => log.entry(entry),
  locked: (target) =>
    files.saveRun({ target, holder: identity.holder.id, rolloutId: identity.rolloutId, finished: false }),
  onReleaseStarted: (namespace, { deployment, id }) =>
    files.saveRun({
      target: { namespace, deployment },
      rolloutId: id,
      holder: FOLLOWED_RELEASE_HOLDER,
      finished: false,
    }),
  progress: reporters.progress,
  watch: reporters.watch,
  reportOtherRelease: reporters.reportOther,
  notifier: reporters.notifier,
});

/**
 * Runs the commands `run`, `plan` and `rollback`. A rollout that an earlier run left open is resumed or ended first,
 * even if an external controller has since taken over the workload.
 */
export const runReleaseCommand = async (
  host: Host,
  adapters: Adapters,
  request: Pick<ReleaseInput, 'spec' | 'sourcePermissions' | 'sourceNotices'>,
): Promise<JobResult> => {
  const { namespace: requestedNamespace, deployment, followed, metrics } = request.spec;
  const namespace =
    requestedNamespace ?? (await adapters.files.findNamespace(deployment)) ?? adapters.cluster.defaultNamespace;
  const store = adapters.storeOf({ namespace, deployment });
  const baseInput = {
    ...buildCommandDependencies(host, adapters),
    ...request,
    rolloutId: host.identity.rolloutId,
    store,
  };
  const warnIfNoMetrics = (result: JobResult): JobResult => {
    if (
      metrics.length === 0 &&
      !request.spec.load &&
      !isListedInAllowInput('metrics-not-configured', request.spec.surroundings.allow)
    )
      host.log.warning(NO_METRICS_WARNING_TEXT);
    return result;
  };
  const resolvedTags =
    followed === undefined ? await resolveMovingTags(baseInput) : { input: baseInput, pins: [], unmoved: [] };
  if ('outcome' in resolvedTags) return warnIfNoMetrics(resolvedTags);
  const loadedSpec = await loadApplication(resolvedTags.input, namespace);
  const addRoleAdvice = (result: JobResult): Promise<JobResult> =>
    withApplicationRoleAdvice({ ...baseInput, namespace, now: adapters.clock.now(), signal: host.cancelled }, result);
  if ('outcome' in loadedSpec) return addRoleAdvice(loadedSpec);
  const input = { ...baseInput, ...resolvedTags.input, spec: loadedSpec };
  const recovery = followed === undefined ? await recoverEarlierRuns(input) : undefined;
  if (recovery !== undefined && 'outcome' in recovery) return warnIfNoMetrics(recovery);
  const { owner, unread } = await findManagingController(input, namespace);
  const spec = owner === null ? null : host.files.readForController();
  if (owner !== null && spec !== null && 'images' in spec) return runControllerRelease({ ...input, spec }, owner);
  const result =
    followed === undefined
      ? ((await pinStableToRunningDigest(resolvedTags)) ??
        withoutMovingTagWarning(resolvedTags, await runCanaryRelease(input, recovery)))
      : toJobResult(buildInvalidConfigRejection(followed.otherwise));
  return (
    (await withControllerPermissionHints(input, result, unread, namespace)) ??
    warnIfNoMetrics(await addRoleAdvice(result))
  );
};

/** Runs the commands `status`, `sweep`, `pause`, `resume`, `promote` and `abort`. */
export const runControlCommand = async (
  host: Host,
  adapters: Adapters,
  spec: ControlSpec,
  sender: CommandSender,
): Promise<JobResult> => {
  const { command, engine } = spec;
  const namespace = spec.namespace ?? (await adapters.files.findNamespace(spec.deployment ?? ''));
  const input = { ...buildCommandDependencies(host, adapters), ...sender, spec: { ...spec, namespace } };
  const controllerSpec = host.files.readForController();
  const followedInput = {
    ...input,
    spec: controllerSpec === null || 'images' in controllerSpec ? spec : controllerSpec,
  };
  if (command !== 'status' && command !== 'sweep')
    return sendRolloutCommand(input, command, input.run, async () =>
      engine === 'none' ? null : sendCommandToController(followedInput, command),
    );
  const nativeResult = await (command === 'status' ? runStatusCommand(input) : runSweepCommand(input));
  return engine === 'none' ? nativeResult : withControllerReleases(followedInput, nativeResult);
};

/** Finishes the rollout of a process that was killed before it could do so itself. */
export const finishInterruptedRun = (
  host: Host,
  adapters: Adapters,
  savedRun: SavedRun,
  giveUpAt: Ms,
): ReturnType<typeof finishRolloutInPostStep> => {
  const input = { ...buildCommandDependencies(host, adapters), store: adapters.storeOf(savedRun.target) };
  return savedRun.holder === FOLLOWED_RELEASE_HOLDER
    ? finishControllerRelease(input, savedRun, giveUpAt)
    : finishRolloutInPostStep(input, giveUpAt);
};
