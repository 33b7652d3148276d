import { problemFinding, warningText } from '../findings/cluster-errors.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { refText } from '../kube/objects/objects.ts';
import { ownerText } from '../kube/objects/owner.ts';
import { isOver, isUnderWay, UNNOTICED } from '../rollout/model/external.ts';
import { isSameRelease, memosOf, type Note, type Revision } from '../rollout/model/external-note.ts';
import { commandIn } from '../rollout/state/command-text.ts';
import { formatDuration } from '../util/format.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { ownerIn } from './arms.ts';
import { type PollResult, rest, say, type Track } from './context.ts';
import { carries, imagesIn, markIn } from './controllers/shared.ts';
import { foldStatus } from './machine/fold.ts';
import { holderIn, lookAgain, outdated } from './observe.ts';
import type { Checked } from './preflight.ts';
import type { FollowedRelease } from './prepare.ts';
import { withDoubts } from './reconcile.ts';
import * as notes from './release-note.ts';
import { isPromoted, notedIn, orderFinding } from './run-order.ts';
import { advanced, revisionIn, statusIn, trackOf, warned } from './track.ts';
import { templateWrite, versionOf } from './version.ts';
import { rewrite, sendAll, standingCommands, undoing } from './write.ts';

const WAIT_MS = 10_000;

/** What has to happen before there is a release to follow; null: nothing. */
const awaited = ({ version, isThere }: Checked, look: PollResult): string | null => {
  const { engine } = look;
  if (version.owner !== null)
    return carries(holderIn(look), { images: version.images, mark: null })
      ? null
      : `${ownerText(version.owner)} to bring the image to ${refText(engine.holder(look))}`;
  const isBusy = !engine.startsWhilePromoting && engine.read(look, revisionIn(look)).phase === 'promoting';
  return isBusy && !isThere ? `${engine.title} to finish the promotion of the release before` : null;
};

interface Ready {
  readonly look: PollResult;
  /** The look before it. */
  readonly before: PollResult;
}

const whenReady = async (input: FollowedRelease, checked: Checked): Promise<Result<Ready, Finding>> => {
  const { note } = checked;
  const where = refText(checked.look.ref);
  for (let [before, told] = [checked.look, '']; !input.cancelled.aborted; await rest(input, WAIT_MS)) {
    const looked = await lookAgain(input, outdated(before));
    if (looked.kind === 'missing') return problem(problemFinding(looked, where, input.cluster.server));
    const what = looked.kind === 'ok' ? awaited(checked, looked.value) : 'the API server';
    if (looked.kind === 'ok' && what === null && !input.cancelled.aborted) return ok({ look: looked.value, before });
    if (looked.kind === 'ok') before = looked.value;
    if (input.clock.now() - note.startedAt >= note.timings.timeoutMs)
      return problem(
        finding('controller-start-timeout', where, `waited ${formatDuration(note.timings.timeoutMs)} for ${what}`),
      );
    if (input.cancelled.aborted) break;
    if (told === `waiting for ${what}`) continue;
    told = `waiting for ${what}`;
    say(input, told);
    const waiting = { standing: { ...UNNOTICED, doing: told }, commands: [] };
    input.progress(foldStatus(trackOf(input, before, note).rollout, waiting, note, input.clock.now()));
  }
  return problem(
    finding('controller-start-cancelled', where, 'the workflow run was cancelled before anything was written'),
  );
};

/** The revision to follow, and whether this job has to write it. */
const revisionOf = (
  input: FollowedRelease,
  checked: Checked,
  { look, before }: Ready,
): readonly [Revision, boolean] => {
  const { images, owner } = checked.version;
  const { engine } = look;
  if (owner !== null)
    return [{ images, mark: null, baseline: engine.baseline(before), wasThere: checked.isThere }, false];
  const now = { ...revisionIn(look), images };
  const isBusy = isUnderWay(engine.read(look, revisionIn(look)));
  const isStopped = (notes.read(look.object)?.stop ?? null) !== null;
  if (checked.isThere && carries(holderIn(look), now) && isBusy && !isStopped) return [now, false];
  const stable = ownerIn(look, 'stable');
  // With stable's own mark it is stable's template again, and there is nothing to try out.
  const isBack =
    input.spec.manifest === null && carries(stable, { images, mark: null }) && (engine.returnsToStable || !isBusy);
  // Nothing to write: the engine's verdict on the configuration that the template has now is the outcome.
  if (isBack && checked.isThere && carries(holderIn(look), now) && now.mark === markIn(stable)) return [now, false];
  const mark = isBack ? markIn(stable) : engine.markFor(look, images, input.rolloutId);
  return [{ ...now, mark, wasThere: false }, true];
};

/** The pull request of the release before would otherwise wait for ever: its note is replaced. */
const tellEarlier = async (input: FollowedRelease, earlier: Note, looks: readonly PollResult[]): Promise<void> => {
  const over = looks.map((look) => advanced(input, trackOf(input, look, earlier))).find((one) => isOver(statusIn(one)));
  if (over !== undefined) void input.witness?.parting(withDoubts(over).rollout);
  if (over !== undefined) await input.tell(withDoubts(over).rollout);
};

const written = async (input: FollowedRelease, look: PollResult, revision: Revision): Promise<Finding | null> => {
  const holder = holderIn(look);
  const where = refText(look.engine.holder(look));
  if (holder === null) return finding('controller-target-missing', where, `${where} went away`);
  const earlier = notes.read(look.object);
  // First: what hurried the release before must not let this one through unchecked.
  const unhurried =
    earlier !== null && standingCommands(earlier).includes('promote') ? look.engine.undo(look, 'promote') : [];
  const failed = await sendAll(input, [
    ...unhurried,
    templateWrite(look, versionOf(input.spec, look, holder), revision.mark),
  ]);
  if (failed === null) return null;
  // The answer may be all that was lost.
  const again = await lookAgain(input, outdated(look));
  return again.kind === 'ok' && carries(holderIn(again.value), revision)
    ? null
    : problemFinding(failed, where, input.cluster.server);
};

/** Puts this release's note in the place of all that the one before has left. What went wrong, as warnings. */
const noted = async (
  input: FollowedRelease,
  look: PollResult,
  note: Note,
  earlier: Note | null,
): Promise<readonly string[]> => {
  const before = earlier === null ? null : notedIn(input, look);
  const failed = await rewrite(input, look, (fresh) => [
    ...(earlier === null ? [] : undoing(fresh, earlier)),
    ...(before !== null && isPromoted(before) ? notes.promoted(fresh.ref, fresh.object, before.note.run) : []),
    notes.write(fresh.ref, fresh.object, note),
    ...(commandIn(fresh.object) === null || note.revision.wasThere ? [] : [notes.takeCommand(fresh.ref, fresh.object)]),
  ]);
  return failed === null ? [] : [`comments cannot steer it, and no sweep knows of it: ${failed.message}`];
};

/** Starts the release, joins it where it is under way, or waits until a delivery tool has brought it. */
export const start = async (input: FollowedRelease, checked: Checked): Promise<Result<Track, Finding>> => {
  const ready = await whenReady(input, checked);
  if (!ready.ok) return ready;
  const { look, before } = ready.value;
  // Where a delivery tool writes the template, the order of commits decides.
  const order = checked.version.owner === null ? orderFinding(input, look) : null;
  if (order?.severity === 'error') return problem(order);
  const [revision, writes] = revisionOf(input, checked, ready.value);
  const found = notes.read(look.object);
  const same = found !== null && !writes && revision.wasThere && isSameRelease(found, revision) ? found : null;
  const earlier = same === null ? found : null;
  const { id, startedAt, asked, steps, leftAt } = same ?? { ...checked.note, startedAt: input.clock.now() };
  const fromImages = (same?.fromImages ?? imagesIn(ownerIn(before, 'stable'))).filter(({ container }) =>
    revision.images.some((one) => one.container === container),
  );
  const note = { ...checked.note, ...memosOf(same), revision, fromImages, id, startedAt, asked, steps };
  input.began(look.ref.namespace, note);
  const failed = writes ? await written(input, look, revision) : null;
  if (failed !== null) return problem(failed);
  say(
    input,
    `${refText(look.engine.holder(look))} has the new version${writes ? ' now' : ''}; following ${refText(look.ref)}`,
  );
  // What a delivery tool owns is annotated only where comments have to find their release.
  const isNoted = checked.version.owner === null || note.run.pullRequest !== null || found !== null;
  const unnoted = isNoted ? await noted(input, look, note, earlier) : [];
  if (earlier !== null) {
    const after = await lookAgain(input, outdated(look));
    await tellEarlier(input, earlier, [before, ...(after.kind === 'ok' ? [after.value] : [])]);
  }
  const track = { ...trackOf(input, outdated(look), { ...note, leftAt }), note };
  return ok(warned(track, ...[...checked.findings, ...(order === null ? [] : [order])].map(warningText), ...unnoted));
};
