// The entry points for the front ends. Each dispatches to the built-in reconciler, or to the external controller
// (Flagger or Argo Rollouts) that owns the workload.

import { createDriver } from '../application/driver.ts';
import { NO_METRICS } from '../config/release/followed.ts';
import { finishFollowed, steerFollowed } from '../external/commands.ts';
import type { Following } from '../external/context.ts';
import { withFollowed } from '../external/overview.ts';
import { findOwner, withPermissionHints } from '../external/owner.ts';
import { followRelease } from '../external/release.ts';
import { isAllowed } from '../findings/allow.ts';
import type { ExternalController } from '../ports/external-controller.ts';
import type { Host, SavedRun, Sender } from '../ports/host.ts';
import { misconfigured } from '../rollout/model/rejection.ts';
import type { ControlSpec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import type { Ms } from '../util/units.ts';
import { loadApplication } from './application.ts';
import { pinStable, resolveMovingTags, withoutTagWarning } from './moving-tag.ts';
import { withApplicationRole } from './permissions.ts';
import { finish, type Release, release, settleEarlier } from './release.ts';
import { type Control, status, steer } from './steer.ts';
import { sweep } from './sweep.ts';

/** The adapters that the front end chose to implement the ports. */
export interface Adapters
  extends Omit<Dependencies, 'holder' | 'cancelled' | 'log' | 'locked' | 'progress' | 'watch' | 'notifier'>,
    Pick<Control, 'storeOf' | 'listOpen'>,
    Pick<Release, 'files'> {
  readonly controllers: readonly ExternalController[];
}

/** This value is saved instead of a lock holder for a release run by an external controller, which takes no lock. */
const FOLLOWED_RELEASE_HOLDER = 'follows';

const buildCommandDependencies = (
  { log, cancelled, files, identity, reporters }: Host,
  adapters: Adapters,
): Adapters & Dependencies & Following => ({
  ...adapters,
  application: createDriver(adapters.files),
  holder: identity.holder,
  run: identity.run,
  cancelled,
  log: (entry) => log.entry(entry),
  locked: (target) =>
    files.saveRun({ target, holder: identity.holder.id, rolloutId: identity.rolloutId, finished: false }),
  began: (namespace, { deployment, id }) =>
    files.saveRun({
      target: { namespace, deployment },
      rolloutId: id,
      holder: FOLLOWED_RELEASE_HOLDER,
      finished: false,
    }),
  progress: reporters.progress,
  watch: reporters.watch,
  reportOther: reporters.reportOther,
  notifier: reporters.notifier,
});

/**
 * Runs the commands `run`, `plan` and `rollback`. A rollout that an earlier run left open is resumed or ended first,
 * even if an external controller has since taken over the workload.
 */
export const runRelease = async (
  host: Host,
  adapters: Adapters,
  request: Pick<Release, 'spec' | 'sourcePermissions' | 'sourceNotices'>,
): Promise<Released> => {
  const { namespace: requestedNamespace, deployment, followed, metrics } = request.spec;
  const namespace =
    requestedNamespace ?? (await adapters.files.namespaceOf(deployment)) ?? adapters.cluster.defaultNamespace;
  const store = adapters.storeOf({ namespace, deployment });
  const baseInput = {
    ...buildCommandDependencies(host, adapters),
    ...request,
    rolloutId: host.identity.rolloutId,
    store,
  };
  const warnIfNoMetrics = (result: Released): Released => {
    if (
      metrics.length === 0 &&
      !request.spec.load &&
      !isAllowed('metrics-not-configured', request.spec.surroundings.allow)
    )
      host.log.warning(NO_METRICS);
    return result;
  };
  const resolvedTags =
    followed === undefined ? await resolveMovingTags(baseInput) : { input: baseInput, pins: [], unmoved: [] };
  if ('outcome' in resolvedTags) return warnIfNoMetrics(resolvedTags);
  const loadedSpec = await loadApplication(resolvedTags.input, namespace);
  const addRoleAdvice = (result: Released): Promise<Released> =>
    withApplicationRole({ ...baseInput, namespace, now: adapters.clock.now(), signal: host.cancelled }, result);
  if ('outcome' in loadedSpec) return addRoleAdvice(loadedSpec);
  const input = { ...baseInput, ...resolvedTags.input, spec: loadedSpec };
  const recovery = followed === undefined ? await settleEarlier(input) : undefined;
  if (recovery !== undefined && 'outcome' in recovery) return warnIfNoMetrics(recovery);
  const { owner, unread } = await findOwner(input, namespace);
  const spec = owner === null ? null : host.files.readForController();
  if (owner !== null && spec !== null && 'images' in spec) return followRelease({ ...input, spec }, owner);
  const result =
    followed === undefined
      ? ((await pinStable(resolvedTags)) ?? withoutTagWarning(resolvedTags, await release(input, recovery)))
      : released(misconfigured(followed.otherwise));
  return (await withPermissionHints(input, result, unread, namespace)) ?? warnIfNoMetrics(await addRoleAdvice(result));
};

/** Runs the commands `status`, `sweep`, `pause`, `resume`, `promote` and `abort`. */
export const runControl = async (
  host: Host,
  adapters: Adapters,
  spec: ControlSpec,
  sender: Sender,
): Promise<Released> => {
  const { command, engine } = spec;
  const namespace = spec.namespace ?? (await adapters.files.namespaceOf(spec.deployment ?? ''));
  const input = { ...buildCommandDependencies(host, adapters), ...sender, spec: { ...spec, namespace } };
  const controllerSpec = host.files.readForController();
  const followedInput = {
    ...input,
    spec: controllerSpec === null || 'images' in controllerSpec ? spec : controllerSpec,
  };
  if (command !== 'status' && command !== 'sweep')
    return steer(input, command, input.run, async () =>
      engine === 'none' ? null : steerFollowed(followedInput, command),
    );
  const nativeResult = await (command === 'status' ? status(input) : sweep(input));
  return engine === 'none' ? nativeResult : withFollowed(followedInput, nativeResult);
};

/** Finishes the rollout of a process that was killed before it could do so itself. */
export const finishRun = (
  host: Host,
  adapters: Adapters,
  savedRun: SavedRun,
  giveUpAt: Ms,
): ReturnType<typeof finish> => {
  const input = { ...buildCommandDependencies(host, adapters), store: adapters.storeOf(savedRun.target) };
  return savedRun.holder === FOLLOWED_RELEASE_HOLDER
    ? finishFollowed(input, savedRun, giveUpAt)
    : finish(input, giveUpAt);
};
