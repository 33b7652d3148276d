// The entry points of a front end. Each goes to our own reconciler, or to the controller that owns the workload.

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

/** The implementations of the ports, as the front end chose them. */
export interface Adapters
  extends Omit<Dependencies, 'holder' | 'cancelled' | 'log' | 'locked' | 'progress' | 'watch' | 'notifier'>,
    Pick<Control, 'storeOf' | 'listOpen'>,
    Pick<Release, 'files'> {
  readonly controllers: readonly ExternalController[];
}

/** Saved in place of the lock's holder: a followed release has no lock. */
const FOLLOWS = 'follows';

const dependenciesOf = (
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
    files.saveRun({ target: { namespace, deployment }, rolloutId: id, holder: FOLLOWS, finished: false }),
  progress: reporters.progress,
  watch: reporters.watch,
  reportOther: reporters.reportOther,
  notifier: reporters.notifier,
});

/** `run`, `plan` and `rollback`. What an earlier run of ours left open is settled first, whoever owns the workload now. */
export const runRelease = async (
  host: Host,
  adapters: Adapters,
  request: Pick<Release, 'spec' | 'sourcePermissions' | 'sourceNotices'>,
): Promise<Released> => {
  const { namespace: named, deployment, followed, metrics } = request.spec;
  const namespace = named ?? (await adapters.files.namespaceOf(deployment)) ?? adapters.cluster.defaultNamespace;
  const store = adapters.storeOf({ namespace, deployment });
  const given = { ...dependenciesOf(host, adapters), ...request, rolloutId: host.identity.rolloutId, store };
  const native = (ended: Released): Released => {
    if (
      metrics.length === 0 &&
      !request.spec.load &&
      !isAllowed('metrics-not-configured', request.spec.surroundings.allow)
    )
      host.log.warning(NO_METRICS);
    return ended;
  };
  const resolved = followed === undefined ? await resolveMovingTags(given) : { input: given, pins: [], unmoved: [] };
  if ('outcome' in resolved) return native(resolved);
  const loaded = await loadApplication(resolved.input, namespace);
  const withRole = (ended: Released): Promise<Released> =>
    withApplicationRole({ ...given, namespace, now: adapters.clock.now(), signal: host.cancelled }, ended);
  if ('outcome' in loaded) return withRole(loaded);
  const input = { ...given, ...resolved.input, spec: loaded };
  const settled = followed === undefined ? await settleEarlier(input) : undefined;
  if (settled !== undefined && 'outcome' in settled) return native(settled);
  const { owner, unread } = await findOwner(input, namespace);
  const spec = owner === null ? null : host.files.readForController();
  if (owner !== null && spec !== null && 'images' in spec) return followRelease({ ...input, spec }, owner);
  const ended =
    followed === undefined
      ? ((await pinStable(resolved)) ?? withoutTagWarning(resolved, await release(input, settled)))
      : released(misconfigured(followed.otherwise));
  return (await withPermissionHints(input, ended, unread, namespace)) ?? native(await withRole(ended));
};

/** `status`, `sweep`, `pause`, `resume`, `promote` and `abort`. */
export const runControl = async (
  host: Host,
  adapters: Adapters,
  spec: ControlSpec,
  sender: Sender,
): Promise<Released> => {
  const { command, engine } = spec;
  const namespace = spec.namespace ?? (await adapters.files.namespaceOf(spec.deployment ?? ''));
  const input = { ...dependenciesOf(host, adapters), ...sender, spec: { ...spec, namespace } };
  const reread = host.files.readForController();
  const following = { ...input, spec: reread === null || 'images' in reread ? spec : reread };
  if (command !== 'status' && command !== 'sweep')
    return steer(input, command, input.run, async () => (engine === 'none' ? null : steerFollowed(following, command)));
  const own = await (command === 'status' ? status(input) : sweep(input));
  return engine === 'none' ? own : withFollowed(following, own);
};

/** Finishes the rollout of a process that was not given the time. */
export const finishRun = (host: Host, adapters: Adapters, saved: SavedRun, giveUpAt: Ms): ReturnType<typeof finish> => {
  const input = { ...dependenciesOf(host, adapters), store: adapters.storeOf(saved.target) };
  return saved.holder === FOLLOWS ? finishFollowed(input, saved, giveUpAt) : finish(input, giveUpAt);
};
