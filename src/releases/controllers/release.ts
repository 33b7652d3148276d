import type { ConfigFinding } from '../../base/findings/position.ts';
import { listRequestedImages } from '../../base/kube/manifest.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { type JobResult, toJobResult } from '../../base/model/outcome.ts';
import { rejectInvalidConfig, rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { Spec } from '../../base/model/spec.ts';
import { formatDuration } from '../../base/util/format.ts';
import { buildUnchangedOutcome } from '../../preflight/unchanged.ts';
import { type ControllerPoll, logForController } from './context.ts';
import { buildControllerPlanOutcome, runControllerPreflight } from './preflight.ts';
import type { ControllerReleaseInput } from './prepare.ts';
import { CONTROLLER_POLL_MS, followControllerRelease } from './reconcile.ts';
import { startOrJoinRelease } from './start.ts';

const listUnsupportedInputIssues = (
  { controllerSettings }: Spec,
  { controller, ref }: ControllerPoll,
): readonly ConfigFinding[] =>
  (controllerSettings?.overriddenInputs ?? []).map((issue) => ({
    ...issue,
    message: `${controller.title} manages this workload through ${formatObjectRef(ref)}. ${issue.message}`,
  }));

/**
 * Runs the pre-flight checks for a Flagger or Argo Rollouts release. If there is nothing to release, but the controller
 * may not have noticed a change yet, the checks are repeated after one of its intervals. A change that was just applied
 * only starts a release then, and that release may fail.
 */
const runPreflightAfterControllerCatchesUp: typeof runControllerPreflight = async (input, initialSnapshot) => {
  const preflightResult = await runControllerPreflight(input, initialSnapshot);
  if (preflightResult.kind !== 'unchanged' || input.spec.command === 'plan') return preflightResult;
  const { snapshot } = preflightResult;
  if (snapshot.controller.mayHaveMissed?.(snapshot) !== true) return preflightResult;
  const waitMs = Math.min(
    snapshot.controller.minPollIntervalMs(snapshot) + 2 * CONTROLLER_POLL_MS,
    input.spec.timeoutMs,
  );
  logForController(
    input,
    `The pod template differs from stable's. Waiting ${formatDuration(waitMs)} for ${snapshot.controller.title} to start a release`,
  );
  await input.clock.sleepUntil(input.clock.now() + waitMs, input.cancelSignal).catch(() => undefined);
  return runControllerPreflight(input, initialSnapshot);
};

/** Starts a release through a Flagger Canary or an Argo Rollout, and follows it. */
export const runControllerRelease = async (
  input: ControllerReleaseInput,
  initialSnapshot: ControllerPoll,
): Promise<JobResult> => {
  const { spec } = input;
  const subject = {
    namespace: initialSnapshot.ref.namespace,
    deployment: spec.deployment,
    images: listRequestedImages(spec),
  };
  const issues = listUnsupportedInputIssues(spec, initialSnapshot);
  if (issues.length > 0) return toJobResult(rejectInvalidConfig(issues));
  if (spec.command === 'rollback') {
    const text = `${initialSnapshot.controller.title} manages this workload (${formatObjectRef(initialSnapshot.ref)}). To roll back, use the \`run\` command with the previous image`;
    return toJobResult(toRejectedOutcome('command-refused', text, subject));
  }
  logForController(
    input,
    `${initialSnapshot.controller.title} manages ${spec.deployment}, using the steps and analysis of ${formatObjectRef(initialSnapshot.ref)}`,
  );
  const preflightResult = await runPreflightAfterControllerCatchesUp(input, initialSnapshot);
  if (input.cancelSignal.aborted)
    return toJobResult(toRejectedOutcome('cancelled', 'The run was cancelled before anything was changed', subject));
  if (preflightResult.kind === 'rejected') return toJobResult(rejectWithFindings(preflightResult.findings, subject));
  if (preflightResult.kind === 'unchanged')
    return toJobResult(buildUnchangedOutcome(spec, subject, preflightResult.left));
  if (spec.command === 'plan') return toJobResult(buildControllerPlanOutcome(preflightResult));

  const endsAt = input.clock.now() + spec.timeoutMs;
  const startResult = await startOrJoinRelease(input, preflightResult);
  if (!startResult.ok) return toJobResult(rejectWithFindings([startResult.problem], subject));
  return followControllerRelease(input, startResult.value, { ...spec.policy, endsAt });
};
