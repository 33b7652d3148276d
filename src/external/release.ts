import type { ConfigFinding } from '../findings/position.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import { refText } from '../kube/objects/objects.ts';
import { unchanged } from '../preflight/unchanged.ts';
import { misconfigured, refused, rejection } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { type PollResult, say } from './context.ts';
import { check, planned } from './preflight.ts';
import type { FollowedRelease } from './prepare.ts';
import { follow, POLL_MS } from './reconcile.ts';
import { start } from './start.ts';

const controllerIssues = ({ followed }: Spec, { controller, ref }: PollResult): readonly ConfigFinding[] =>
  (followed?.foreign ?? []).map((issue) => ({
    ...issue,
    message: `${controller.title} releases this, as ${refText(ref)} says: ${issue.message}`,
  }));

/** Configuration that was applied a moment ago starts a release at the controller's next interval, and that may fail. */
const checkSettled: typeof check = async (input, found) => {
  const checked = await check(input, found);
  if (!checked.ok || !('left' in checked.value) || input.spec.command === 'plan') return checked;
  const { snapshot } = checked.value;
  if (snapshot.controller.mayHaveMissed?.(snapshot) !== true) return checked;
  say(
    input,
    `the pod template differs from stable's; waiting one interval for ${snapshot.controller.title} to start a release`,
  );
  const waitMs = Math.min(snapshot.controller.paceMs(snapshot) + 2 * POLL_MS, input.spec.timeoutMs);
  await input.clock.sleepUntil(input.clock.now() + waitMs, input.cancelled).catch(() => undefined);
  return check(input, found);
};

/** Starts a release through the Canary or Rollout that was `found`, and follows it. */
export const followRelease = async (input: FollowedRelease, found: PollResult): Promise<Released> => {
  const { spec } = input;
  const subject = { namespace: found.ref.namespace, deployment: spec.deployment, images: requestedImages(spec) };
  const issues = controllerIssues(spec, found);
  if (issues.length > 0) return released(misconfigured(issues));
  if (spec.command === 'rollback') {
    const text = `${found.controller.title} releases this (${refText(found.ref)}); give \`command: run\` the earlier image`;
    return released(rejection('command-refused', text, subject));
  }
  say(input, `${found.controller.title} releases ${spec.deployment}, by the steps and checks of ${refText(found.ref)}`);
  const checked = await checkSettled(input, found);
  if (input.cancelled.aborted)
    return released(rejection('cancelled', 'the workflow run was cancelled before anything was written', subject));
  if (!checked.ok) return released(refused(checked.problem, subject));
  if ('left' in checked.value) return released(unchanged(spec, subject, checked.value.left));
  if (spec.command === 'plan') return released(planned(checked.value));
  const endsAt = input.clock.now() + spec.timeoutMs;
  const started = await start(input, checked.value);
  return started.ok
    ? follow(input, started.value, { ...spec.conduct, endsAt })
    : released(refused([started.problem], subject));
};
