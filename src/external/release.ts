import { unchanged } from '../commands/release.ts';
import type { Finding } from '../findings/finding.ts';
import { imagesAsked } from '../kube/objects/manifest.ts';
import { refText } from '../kube/objects/objects.ts';
import { checkRbac } from '../preflight/rbac.ts';
import type { Issue, Outcome, Subject } from '../rollout/model/outcome.ts';
import type { ReasonCode } from '../rollout/model/reason.ts';
import { misconfigured, refused, rejection } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { deadline, type PollResult, say } from './context.ts';
import { type Listed, listControllers, meantAmong } from './observe.ts';
import { check, planned } from './preflight.ts';
import type { FollowedRelease } from './prepare.ts';
import { follow, LOOK_MS } from './reconcile.ts';
import { start } from './start.ts';

/** How a release of our own ends where an engine has the workload. */
const OF_ENGINES: readonly ReasonCode[] = ['deployment-not-found', 'stable-not-healthy', 'owned-by-controller'];

/** Nothing was touched. In the middle of an engine's release its Deployment may look like any other, or as if it were done. */
const mayBeFollowed = (outcome: Outcome): boolean =>
  outcome.kind === 'unchanged' ||
  (outcome.kind === 'rejected' &&
    outcome.reason.code !== 'cluster-unreachable' &&
    outcome.findings.length + outcome.issues.length > 0);

/** The refusal stands, with the rights that would have told whether an engine has the workload. */
const withUnread = async (
  input: FollowedRelease,
  own: Released,
  { unread }: Listed,
  namespace: string,
): Promise<Released> => {
  const { outcome } = own;
  if (outcome.kind !== 'rejected' || unread.length === 0) return own;
  if (outcome.issues.length === 0 && !OF_ENGINES.includes(outcome.reason.code)) return own;
  const rights = await checkRbac(
    input.cluster,
    unread.flatMap(({ engine }) => engine.permissions),
    namespace,
    deadline(),
  );
  const titles = unread.map(({ engine }) => engine.title).join(' or ');
  const hints = rights.map(
    (one): Finding => ({
      ...one,
      severity: 'warning',
      message: `if ${titles} releases it, that can be followed; but ${one.message}`,
    }),
  );
  return released({ ...outcome, findings: [...outcome.findings, ...hints] });
};

const controllerIssues = ({ followed }: Spec, { engine, ref }: PollResult): readonly Issue[] =>
  (followed?.foreign ?? []).map((issue) => ({
    ...issue,
    message: `${engine.title} releases this, as ${refText(ref)} says: ${issue.message}`,
  }));

/** Configuration that was applied a moment ago starts a release at the engine's next interval, and that may fail. */
const checkSettled: typeof check = async (input, found) => {
  const checked = await check(input, found);
  if (!checked.ok || !('left' in checked.value) || input.spec.command === 'plan') return checked;
  const { look } = checked.value;
  if (look.engine.mayHaveMissed?.(look) !== true) return checked;
  say(
    input,
    `the pod template differs from stable's; waiting one interval for ${look.engine.title} to start a release`,
  );
  const waitMs = Math.min(look.engine.paceMs(look) + 2 * LOOK_MS, input.spec.timeoutMs);
  await input.clock.sleepUntil(input.clock.now() + waitMs, input.cancelled).catch(() => undefined);
  return check(input, found);
};

const followRelease = async (input: FollowedRelease, found: PollResult, subject: Subject): Promise<Released> => {
  const { spec } = input;
  const issues = controllerIssues(spec, found);
  if (issues.length > 0) return released(misconfigured(issues));
  if (spec.command === 'rollback') {
    const text = `${found.engine.title} releases this (${refText(found.ref)}); give \`command: run\` the earlier image`;
    return released(rejection('command-refused', text, subject));
  }
  say(input, `${found.engine.title} releases ${spec.deployment}, by the steps and checks of ${refText(found.ref)}`);
  const checked = await checkSettled(input, found);
  if (input.cancelled.aborted)
    return released(rejection('cancelled', 'the workflow run was cancelled before anything was written', subject));
  if (!checked.ok) return released(refused(checked.problem, subject));
  if ('left' in checked.value) return released(unchanged(input, found.ref.namespace, checked.value.left));
  if (spec.command === 'plan') return released(planned(checked.value));
  const endsAt = input.clock.now() + spec.timeoutMs;
  const started = await start(input, checked.value);
  return started.ok
    ? follow(input, started.value, { ...spec.conduct, endsAt })
    : released(refused([started.problem], subject));
};

/**
 * Where a release of our own did not begin because an engine has the workload, it is started and followed there.
 * `readAgain`: what the user wrote, as it is meant for an engine.
 */
export const orFollowed = async (
  input: FollowedRelease,
  own: Released,
  readAgain: () => Spec | null,
): Promise<Released> => {
  if (input.spec.engine === 'none' || input.spec.workload !== undefined || !mayBeFollowed(own.outcome)) return own;
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const { deployment, followed } = input.spec;
  const listed = await listControllers(input, namespace);
  const found = await meantAmong(input, listed.looks, deployment, followed?.isKindNamed);
  const spec = found === null ? null : readAgain();
  if (found === null || spec === null) return withUnread(input, own, listed, namespace);
  return followRelease({ ...input, spec }, found, { namespace, deployment, images: imagesAsked(spec) });
};
