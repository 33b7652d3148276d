// The command entry points for the GitHub Action and the CLI. Each dispatches to the built-in reconciler, or to the
// external controller (Flagger or Argo Rollouts) that owns the workload.

import type { ConfigFinding } from '../../base/findings/position.ts';
import { type JobResult, toJobResult } from '../../base/model/outcome.ts';
import { rejectInvalidConfig } from '../../base/model/rejection.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { ExternalController } from '../../base/ports/external-controller.ts';
import type { CommandSender, Host, SavedRun } from '../../base/ports/host.ts';
import type { Ms } from '../../base/util/units.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import { sendCommandToController } from '../controllers/commands.ts';
import type { ControllerContext } from '../controllers/context.ts';
import type { ControllerListing } from '../controllers/observe.ts';
import { withControllerReleases } from '../controllers/overview.ts';
import { findManagingController, withControllerPermissionHints } from '../controllers/owner.ts';
import { finishControllerRelease, type PostStepResult } from '../controllers/post-step.ts';
import { runControllerRelease } from '../controllers/release.ts';
import { createWholeReleaseDriver } from '../whole-release/run.ts';
import { type ControlInput, sendRolloutCommand } from './control.ts';
import {
  pinStableToRunningDigest,
  resolveMovingTags,
  withoutMovingTagWarning,
  withPinnedStableWarning,
} from './moving-tag.ts';
import { addRbacRoleToChartOrManifestRejection } from './permissions.ts';
import { finishRolloutInPostStep } from './post-step.ts';
import { recoverRolloutsOfEarlierRuns, runCanaryRelease } from './release.ts';
import type { ReleaseInput } from './release-input.ts';
import { addGroupOfLastRelease } from './rollback-group.ts';
import { buildSearchScope, withScopeIfNothingFound } from './search-scope.ts';
import { runStatusCommand } from './status.ts';
import { runSweepCommand } from './sweep.ts';
import { loadHelmChartOrManifests } from './whole-release.ts';

/**
 * The implementations that the GitHub Action or the CLI supplies to a command, such as the routers, the metrics
 * provider and the state store.
 */
export interface Adapters
  extends Omit<
      JobDependencies,
      'holder' | 'cancelSignal' | 'log' | 'onLocked' | 'onMilestone' | 'onRolloutUpdate' | 'onRolloutEnded' | 'notifier'
    >,
    Pick<ControlInput, 'openStateStore' | 'listOpen'>,
    Pick<ReleaseInput, 'files' | 'listPastReleases' | 'isUnattended'> {
  readonly controllers: readonly ExternalController[];
}

/**
 * The state for the post step holds this value instead of a lock holder's id if Flagger or Argo Rollouts runs the
 * release. No lock is taken in that case.
 */
const CONTROLLER_RELEASE_HOLDER = 'follows';

const buildCommandDependencies = (
  { log, cancelSignal, files, identity, reporters }: Host,
  adapters: Adapters,
): Adapters & JobDependencies & ControllerContext => ({
  ...adapters,
  wholeRelease: createWholeReleaseDriver(adapters.files),
  hideSecrets: adapters.files.secrets.hide,
  holder: identity.holder,
  run: identity.run,
  cancelSignal,
  log: (entry) => log.entry(entry),
  onLocked: (target) =>
    files.saveRun({ target, holder: identity.holder.id, rolloutId: identity.rolloutId, finished: false }),
  onReleaseStarted: (namespace, { deployment, id }) =>
    files.saveRun({
      target: { namespace, deployment },
      rolloutId: id,
      holder: CONTROLLER_RELEASE_HOLDER,
      finished: false,
    }),
  onMilestone: reporters.reportProgress,
  onRolloutUpdate: reporters.onRolloutUpdate,
  onRolloutEnded: reporters.onRolloutEnded,
  reportOtherRelease: reporters.reportForeignRollout,
  notifier: reporters.notifier,
});

/** True for the spec of `run`, `plan` or `rollback`, and false for the spec of a control command such as `abort`. */
export const isReleaseSpec = (spec: Spec | ControlSpec): spec is Spec => 'images' in spec;

type ReleaseCommandInput = ReleaseInput & ControllerContext;

/**
 * Runs the commands `run`, `plan` and `rollback`. A rollout that an earlier run left open is resumed or ended first,
 * even if an external controller has since taken over the workload.
 */
export const runReleaseCommand = async (
  host: Host,
  adapters: Adapters,
  { spec, providerPermissions, providerNotes }: Pick<ReleaseInput, 'spec' | 'providerPermissions' | 'providerNotes'>,
): Promise<JobResult> => {
  const { deployment } = spec;
  const namespace =
    spec.namespace ?? (await adapters.files.findNamespace(deployment)) ?? adapters.cluster.defaultNamespace;
  const configured: ReleaseCommandInput = {
    ...buildCommandDependencies(host, adapters),
    spec,
    providerPermissions,
    providerNotes,
    rolloutId: host.identity.rolloutId,
    store: adapters.openStateStore({ namespace, deployment }),
  };
  const result = await runReleaseInNamespace(host, configured, namespace);
  return withScopeIfNothingFound(result, buildSearchScope(adapters.cluster, { ...spec, namespace }));
};

const runReleaseInNamespace = async (
  host: Host,
  configured: ReleaseCommandInput,
  namespace: string,
): Promise<JobResult> => {
  const { controllerSettings } = configured.spec;
  if (controllerSettings !== undefined)
    return runReleaseRequiringFlaggerOrArgo(host, configured, namespace, controllerSettings.errorsWithoutController);

  const groupSpec = await addGroupOfLastRelease(configured, namespace);
  if (!groupSpec.ok) return groupSpec.problem;
  const requested = { ...configured, spec: groupSpec.value };

  // Determine the exact version to release: the digests of moving tags, and the chart or manifests.
  const tags = await resolveMovingTags(requested);
  if (!tags.ok) return tags.problem;
  const providerNotes = [...requested.providerNotes, ...tags.value.planNotes];
  const resolved = { ...requested, spec: tags.value.spec, providerNotes };
  const loadedSpec = await loadHelmChartOrManifests(resolved, namespace);
  if (!loadedSpec.ok) return addRbacRoleToChartOrManifestRejection(requested, namespace, loadedSpec.problem);
  const input = { ...resolved, spec: loadedSpec.value };

  // Resume or end any rollout that an earlier run left open.
  const recovery = await recoverRolloutsOfEarlierRuns(input);
  if (recovery.kind === 'ended') return recovery.result;

  // If Flagger or Argo Rollouts manages the workload, that controller runs the release.
  const { owner, unread } = await findManagingController(input, namespace);
  if (owner !== null) {
    const spec = host.files.readForController();
    if (spec !== null && isReleaseSpec(spec)) return runControllerRelease({ ...input, spec }, owner);
  }

  // Otherwise pin stable to the digest that it runs, and run the built-in canary rollout.
  const pinRejection = await pinStableToRunningDigest(resolved, tags.value.stablePins);
  if (pinRejection !== null) return withPermissionAdvice(requested, namespace, unread, pinRejection);
  const result = withPinnedStableWarning(tags.value, await runCanaryRelease(input, recovery));
  return withPermissionAdvice(requested, namespace, unread, withoutMovingTagWarning(tags.value, result));
};

/**
 * Runs a release whose configuration is valid only under Flagger or Argo Rollouts. If neither manages the workload, the
 * release is rejected with `configErrors`.
 */
const runReleaseRequiringFlaggerOrArgo = async (
  host: Host,
  requested: ReleaseCommandInput,
  namespace: string,
  configErrors: readonly ConfigFinding[],
): Promise<JobResult> => {
  const loadedSpec = await loadHelmChartOrManifests(requested, namespace);
  if (!loadedSpec.ok) return addRbacRoleToChartOrManifestRejection(requested, namespace, loadedSpec.problem);
  const input = { ...requested, spec: loadedSpec.value };

  const { owner, unread } = await findManagingController(input, namespace);
  if (owner !== null) {
    const spec = host.files.readForController();
    if (spec !== null && isReleaseSpec(spec)) return runControllerRelease({ ...input, spec }, owner);
  }

  const rejection = toJobResult(rejectInvalidConfig(configErrors));
  return withPermissionAdvice(requested, namespace, unread, rejection);
};

/**
 * Adds advice on the missing RBAC permissions that may explain a rejected release. These are the permissions to detect
 * Flagger or Argo Rollouts, or else those for the Helm chart or the manifests.
 */
const withPermissionAdvice = async (
  input: ReleaseCommandInput,
  namespace: string,
  unreadControllers: ControllerListing['unlistedKinds'],
  result: JobResult,
): Promise<JobResult> => {
  const resultWithHints = await withControllerPermissionHints(input, result, unreadControllers, namespace);
  return resultWithHints ?? addRbacRoleToChartOrManifestRejection(input, namespace, result);
};

/** Runs the commands `status`, `sweep`, `pause`, `resume`, `promote` and `abort`. */
export const runControlCommand = async (
  host: Host,
  adapters: Adapters,
  spec: ControlSpec,
  sender: CommandSender,
): Promise<JobResult> => {
  const { command, controller } = spec;
  const namespace = spec.namespace ?? (await adapters.files.findNamespace(spec.deployment ?? ''));
  const input = { ...buildCommandDependencies(host, adapters), spec: { ...spec, namespace } };
  const controllerSpec = host.files.readForController();
  const controllerInput = {
    ...input,
    spec: controllerSpec === null || isReleaseSpec(controllerSpec) ? spec : controllerSpec,
  };
  const scope = buildSearchScope(adapters.cluster, input.spec);
  if (command !== 'status' && command !== 'sweep') {
    const sendToExternalController = async (): Promise<JobResult | null> =>
      controller === 'none' ? null : sendCommandToController(controllerInput, command, sender);
    return withScopeIfNothingFound(
      await sendRolloutCommand(input, command, sender, input.run, sendToExternalController),
      scope,
    );
  }
  const nativeResult = await (command === 'status' ? runStatusCommand(input) : runSweepCommand(input));
  const result = controller === 'none' ? nativeResult : await withControllerReleases(controllerInput, nativeResult);
  return withScopeIfNothingFound(result, scope);
};

/** Finishes the rollout of a process that was killed before it could do so itself. */
export const finishInterruptedRun = (
  host: Host,
  adapters: Adapters,
  savedRun: SavedRun,
  giveUpAt: Ms,
): Promise<PostStepResult> => {
  const input = { ...buildCommandDependencies(host, adapters), store: adapters.openStateStore(savedRun.target) };
  return savedRun.holder === CONTROLLER_RELEASE_HOLDER
    ? finishControllerRelease(input, savedRun, giveUpAt)
    : finishRolloutInPostStep(input, giveUpAt);
};
