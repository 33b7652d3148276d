import type { Reporter } from '../ports/reporter.ts';
import { situationOf } from '../report/clusters.ts';
import { statusDescription } from '../report/headline.ts';
import { statusOf } from '../report/result.ts';
import type { Situation } from '../report/subject.ts';
import type { Ms } from '../util/units.ts';
import { createTrouble } from './api-errors.ts';
import type { GitHubClient } from './client.ts';
import { type RunContext, resolveContext } from './context.ts';
import { latestOnly } from './latest-only.ts';
import { type ClusterSnapshot, nameOf, placeOf, type ReportTarget, targetOf } from './report-target.ts';
import { contextOf, createClaims, withMark } from './status-context.ts';
import { statusText } from './status-text.ts';

export interface StatusOptions extends ClusterSnapshot {
  readonly client: GitHubClient;
  readonly context: RunContext;
  readonly target: ReportTarget;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

type State = 'pending' | 'success' | 'failure' | 'error';

interface Statement {
  readonly place: RunContext;
  readonly target: ReportTarget;
  readonly status: { readonly state: State; readonly description: string };
  /** Nothing of this run comes after it. */
  readonly isLast: boolean;
}

/** The first line of the report as a commit status on the commit that people look at. */
export const createStatusReporter = (options: StatusOptions): Reporter => {
  const { client, warn } = options;
  const trouble = createTrouble('set the commit status', 'statuses: write', warn);
  const claim = createClaims(options);
  let resolved: RunContext | null = null;
  let written = '';
  const write = async ({ place, target, status, isLast }: Statement): Promise<void> => {
    const key = JSON.stringify([place.sha, contextOf(target), status]);
    if (trouble.isHopeless() || key === written) return;
    if (place === options.context) resolved ??= await resolveContext(client, place);
    const { repository, sha, runUrl } = (place === options.context ? resolved : null) ?? place;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const { context, mark, taken } = await claim(commit, target, isLast);
    const answer = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
      ...commit,
      ...status,
      context,
      ...(runUrl === null ? {} : { target_url: withMark(runUrl, mark) }),
    });
    if (!answer.ok) return trouble.meet(answer.problem);
    written = key;
    if (taken !== null) await options.met({ kind: 'status', deployment: nameOf(target), taken, own: context });
  };
  const submitOn = perPlace(write);
  const show = async (situation: Situation): Promise<void> => {
    const state = stateOf(situation);
    const place = placeOf(situation, options.context);
    if (state === null || place === null) return;
    const target = targetOf(situation, options.target);
    const description = statusText(statusDescription(situation, options.now(), options.target.cluster));
    const isLast = situation.kind !== 'running';
    await submitOn(`${place.sha} ${contextOf(target)}`)({ place, target, status: { state, description }, isLast });
  };
  return {
    name: 'commit status',
    // A rollout that a sweep or another release ends is reported by this alone: the run concludes something else.
    report: (rollout) => show(situationOf(rollout)),
    conclude: (outcome) => show(outcome),
  };
};

type Submit = (statement: Statement) => Promise<void>;

/** Of each place the last word counts: a rollout that replaces another must not swallow its end. */
const perPlace = (write: Submit): ((where: string) => Submit) => {
  const submits = new Map<string, Submit>();
  return (where) => {
    const submit = submits.get(where) ?? latestOnly(write);
    submits.set(where, submit);
    return submit;
  };
};

/**
 * null: no statement about the commit. A plan releases nothing, and a run that found the lock held would overwrite what
 * the run that holds it says.
 */
const stateOf = (situation: Situation): State | null => {
  if (situation.kind === 'running') return 'pending';
  if (situation.kind === 'rejected' && situation.reason.code === 'lock-held') return null;
  switch (statusOf(situation)) {
    case 'promoted':
    case 'unchanged':
      return 'success';
    case 'paused':
      return 'pending';
    case 'rolled-back':
    case 'aborted':
    case 'rejected':
      return 'failure';
    case 'halted':
      return 'error';
    case 'planned':
    case 'accepted':
      return null;
  }
};
