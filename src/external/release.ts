import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, warningText } from '../findings/finding.ts';
import type { ConfigFinding } from '../findings/position.ts';
import { savedFindings } from '../findings/saved.ts';
import { commandIn } from '../kube/objects/command-annotation.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import { refText } from '../kube/objects/objects.ts';
import { ownerText } from '../kube/objects/owner.ts';
import { unchanged } from '../preflight/unchanged.ts';
import { isOver, isUnderWay, UNNOTICED } from '../rollout/model/external.ts';
import { isSameRelease, memosOf, type Note, type Revision } from '../rollout/model/external-note.ts';
import { misconfigured, refused, rejection } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { formatDuration } from '../util/format.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { type PollResult, rest, say, type Track } from './context.ts';
import { carries, imagesIn, markIn } from './controllers/shared.ts';
import { foldStatus } from './machine/fold.ts';
import { holderIn, outdated, ownerIn, poll } from './observe.ts';
import { type Checked, check, planned, templateWrite, versionOf } from './preflight.ts';
import type { FollowedRelease } from './prepare.ts';
import { follow, POLL_MS, withCaveats } from './reconcile.ts';
import * as notes from './release-note.ts';
import { isPromoted, notedIn, orderFinding } from './run-order.ts';
import { advanced, revisionIn, statusIn, trackOf, warned } from './track.ts';
import { commandsInForce, rewrite, sendAll, undoing } from './write.ts';

const controllerIssues = ({ followed }: Spec, { controller, ref }: PollResult): readonly ConfigFinding[] =>
  (followed?.foreign ?? []).map((issue) => ({
    ...issue,
    message: `${controller.title} manages this workload through ${refText(ref)}. ${issue.message}`,
  }));

/** Configuration that was applied a moment ago starts a release at the controller's next interval, and that may fail. */
const checkSettled: typeof check = async (input, found) => {
  const checked = await check(input, found);
  if (!checked.ok || !('left' in checked.value) || input.spec.command === 'plan') return checked;
  const { snapshot } = checked.value;
  if (snapshot.controller.mayHaveMissed?.(snapshot) !== true) return checked;
  say(
    input,
    `The pod template differs from stable's. Waiting one interval for ${snapshot.controller.title} to start a release`,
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
    const text = `${found.controller.title} manages this workload (${refText(found.ref)}). To roll back, use \`command: run\` with the previous image`;
    return released(rejection('command-refused', text, subject));
  }
  say(
    input,
    `${found.controller.title} manages ${spec.deployment}, using the steps and analysis of ${refText(found.ref)}`,
  );
  const checked = await checkSettled(input, found);
  if (input.cancelled.aborted)
    return released(rejection('cancelled', 'The workflow run was cancelled before anything was changed', subject));
  if (!checked.ok) return released(refused(checked.problem, subject));
  if ('left' in checked.value) return released(unchanged(spec, subject, checked.value.left));
  if (spec.command === 'plan') return released(planned(checked.value));
  const endsAt = input.clock.now() + spec.timeoutMs;
  const started = await start(input, checked.value);
  return started.ok
    ? follow(input, started.value, { ...spec.conduct, endsAt })
    : released(refused([started.problem], subject));
};

const WAIT_MS = 10_000;

/** What has to happen before there is a release to follow; null: nothing. */
const awaited = ({ version, isThere }: Checked, snapshot: PollResult): string | null => {
  const { controller } = snapshot;
  if (version.owner !== null)
    return carries(holderIn(snapshot), { images: version.images, mark: null })
      ? null
      : `${ownerText(version.owner)} to sync the image to ${refText(controller.holder(snapshot))}`;
  const isBusy =
    !controller.startsWhilePromoting && controller.read(snapshot, revisionIn(snapshot)).phase === 'promoting';
  return isBusy && !isThere ? `${controller.title} to finish promoting the previous release` : null;
};

interface Ready {
  readonly snapshot: PollResult;
  /** The snapshot before it. */
  readonly before: PollResult;
}

const whenReady = async (input: FollowedRelease, checked: Checked): Promise<Result<Ready, Finding>> => {
  const { note } = checked;
  const where = refText(checked.snapshot.ref);
  for (let [before, told] = [checked.snapshot, '']; !input.cancelled.aborted; await rest(input, WAIT_MS)) {
    const polled = await poll(input, outdated(before));
    if (polled.kind === 'missing') return problem(problemFinding(polled, where, input.cluster.server));
    const what = polled.kind === 'ok' ? awaited(checked, polled.value) : 'the API server';
    if (polled.kind === 'ok' && what === null && !input.cancelled.aborted)
      return ok({ snapshot: polled.value, before });
    if (polled.kind === 'ok') before = polled.value;
    if (input.clock.now() - note.startedAt >= note.timings.timeoutMs)
      return problem(
        finding(
          'controller-start-timeout',
          where,
          `Timed out after ${formatDuration(note.timings.timeoutMs)} waiting for ${what}`,
        ),
      );
    if (input.cancelled.aborted) break;
    if (told === `Waiting for ${what}`) continue;
    told = `Waiting for ${what}`;
    say(input, told);
    const waiting = { standing: { ...UNNOTICED, doing: told }, commands: [] };
    input.progress(foldStatus(trackOf(input, before, note).rollout, waiting, note, input.clock.now()));
  }
  return problem(
    finding('controller-start-cancelled', where, 'The workflow run was cancelled before anything was changed'),
  );
};

/** The revision to follow, and whether this job has to write it. */
const revisionOf = (
  input: FollowedRelease,
  checked: Checked,
  { snapshot, before }: Ready,
): readonly [Revision, boolean] => {
  const { images, owner } = checked.version;
  const { controller } = snapshot;
  if (owner !== null)
    return [{ images, mark: null, baseline: controller.baseline(before), wasThere: checked.isThere }, false];
  const now = { ...revisionIn(snapshot), images };
  const isBusy = isUnderWay(controller.read(snapshot, revisionIn(snapshot)));
  const isStopped = (notes.read(snapshot.object)?.stop ?? null) !== null;
  if (checked.isThere && carries(holderIn(snapshot), now) && isBusy && !isStopped) return [now, false];
  const stable = ownerIn(snapshot, 'stable');
  // With stable's own mark it is stable's template again, and there is nothing to try out.
  const isBack =
    input.spec.manifest === null && carries(stable, { images, mark: null }) && (controller.returnsToStable || !isBusy);
  // Nothing to write: the controller's verdict on the configuration that the template has now is the outcome.
  if (isBack && checked.isThere && carries(holderIn(snapshot), now) && now.mark === markIn(stable)) return [now, false];
  const mark = isBack ? markIn(stable) : controller.markFor(snapshot, images, input.rolloutId);
  return [{ ...now, mark, wasThere: false }, true];
};

/** The pull request of the release before would otherwise wait for ever: its note is replaced. */
const reportEarlier = async (
  input: FollowedRelease,
  earlier: Note,
  snapshots: readonly PollResult[],
): Promise<void> => {
  const over = snapshots
    .map((snapshot) => advanced(input, trackOf(input, snapshot, earlier)))
    .find((one) => isOver(statusIn(one)));
  if (over !== undefined) void input.notifier?.parting(withCaveats(over).rollout);
  if (over !== undefined) await input.reportOther(withCaveats(over).rollout);
};

const written = async (input: FollowedRelease, snapshot: PollResult, revision: Revision): Promise<Finding | null> => {
  const holder = holderIn(snapshot);
  const where = refText(snapshot.controller.holder(snapshot));
  if (holder === null) return finding('controller-target-missing', where, `${where} was deleted`);
  const earlier = notes.read(snapshot.object);
  // First: what hurried the release before must not let this one through unchecked.
  const unhurried =
    earlier !== null && commandsInForce(earlier).includes('promote')
      ? snapshot.controller.undo(snapshot, 'promote')
      : [];
  const failed = await sendAll(input, [
    ...unhurried,
    templateWrite(snapshot, versionOf(input.spec, snapshot, holder), revision.mark),
  ]);
  if (failed === null) return null;
  // The answer may be all that was lost.
  const again = await poll(input, outdated(snapshot));
  return again.kind === 'ok' && carries(holderIn(again.value), revision)
    ? null
    : problemFinding(failed, where, input.cluster.server);
};

/** Puts this release's note in the place of all that the one before has left. What went wrong, as warnings. */
const noted = async (
  input: FollowedRelease,
  snapshot: PollResult,
  note: Note,
  earlier: Note | null,
): Promise<readonly string[]> => {
  const before = earlier === null ? null : notedIn(input, snapshot);
  const failed = await rewrite(input, snapshot, (fresh) => [
    ...(earlier === null ? [] : undoing(fresh, earlier)),
    ...(before !== null && isPromoted(before) ? notes.promoted(fresh.ref, fresh.object, before.note.run) : []),
    notes.write(fresh.ref, fresh.object, note),
    ...(commandIn(fresh.object) === null || note.revision.wasThere ? [] : [notes.takeCommand(fresh.ref, fresh.object)]),
  ]);
  return failed === null
    ? []
    : [`Could not annotate the release, so comment commands and sweeps will not find it: ${failed.message}`];
};

/** Starts the release, joins it where it is under way, or waits until a delivery tool has brought it. */
const start = async (input: FollowedRelease, checked: Checked): Promise<Result<Track, Finding>> => {
  const ready = await whenReady(input, checked);
  if (!ready.ok) return ready;
  const { snapshot, before } = ready.value;
  // Where a delivery tool writes the template, the order of commits decides.
  const order = checked.version.owner === null ? orderFinding(input, snapshot) : null;
  if (order?.severity === 'error') return problem(order);
  const [revision, writes] = revisionOf(input, checked, ready.value);
  const found = notes.read(snapshot.object);
  const same = found !== null && !writes && revision.wasThere && isSameRelease(found, revision) ? found : null;
  const earlier = same === null ? found : null;
  const { id, startedAt, asked, steps, leftAt } = same ?? { ...checked.note, startedAt: input.clock.now() };
  const fromImages = (same?.fromImages ?? imagesIn(ownerIn(before, 'stable'))).filter(({ container }) =>
    revision.images.some((one) => one.container === container),
  );
  const note = { ...checked.note, ...memosOf(same), revision, fromImages, id, startedAt, asked, steps };
  input.began(snapshot.ref.namespace, note);
  const failed = writes ? await written(input, snapshot, revision) : null;
  if (failed !== null) return problem(failed);
  say(
    input,
    `${refText(snapshot.controller.holder(snapshot))} ${writes ? 'now has' : 'has'} the new version. Following ${refText(snapshot.ref)}`,
  );
  // What a delivery tool owns is annotated only where comments have to find their release.
  const isNoted = checked.version.owner === null || note.run.pullRequest !== null || found !== null;
  const unnoted = isNoted ? await noted(input, snapshot, note, earlier) : [];
  if (earlier !== null) {
    const after = await poll(input, outdated(snapshot));
    await reportEarlier(input, earlier, [before, ...(after.kind === 'ok' ? [after.value] : [])]);
  }
  const track = { ...trackOf(input, outdated(snapshot), { ...note, leftAt }), note };
  const warnings = withoutAcknowledged([checked.findings, order ?? []].flat(), input.spec.surroundings.allow);
  const rollout = { ...track.rollout, findings: savedFindings(warnings) };
  return ok(warned({ ...track, rollout }, ...warnings.map(warningText), ...unnoted));
};
