// A run's number, attempt and step, from the runner's variables and the event:
// https://docs.github.com/en/actions/reference/workflows-and-actions/variables

import { shortHash } from '../kube/objects/fencing-tokens.ts';
import type { Environment } from '../ports/host.ts';
import type { RunAttempt, RunOrder } from '../rollout/model/run-order.ts';
import { field, numberAt, textAt } from './json.ts';

const positive = (text: string | undefined): number | null =>
  /^[1-9]\d{0,14}$/.test(text ?? '') ? Number(text) : null;

const triggerOf = (environment: Environment, payload: unknown): string => {
  const event = environment['GITHUB_EVENT_NAME'] ?? '';
  const ref = environment['GITHUB_REF'] ?? '';
  if (event === 'push') return `push ${ref.startsWith('refs/tags/') ? 'tag' : ref.replace(/^refs\/heads\//, '')}`;
  if (event === 'release') return `release ${textAt(payload, 'action') ?? ''}`;
  return event.startsWith('pull_request') ? `${event} ${numberAt(payload, 'pull_request', 'number') ?? ''}` : event;
};

const ownOrder = (environment: Environment, payload: unknown): RunOrder | null => {
  const number = positive(environment['GITHUB_RUN_NUMBER']);
  const named = `${environment['GITHUB_REPOSITORY'] ?? ''}/${environment['GITHUB_WORKFLOW'] ?? ''}`;
  const workflow = environment['GITHUB_WORKFLOW_REF']?.replace(/@refs\/.*$/, '') || named;
  return number === null ? null : { workflow, number, trigger: triggerOf(environment, payload) };
};

/** Of the run that `workflow_run` reports. The event does not say whether `head_branch` is a branch or a tag. */
const upstreamOrder = (environment: Environment, run: unknown): RunOrder | null => {
  const [path, number, event] = [textAt(run, 'path'), numberAt(run, 'run_number'), textAt(run, 'event')];
  if (path === null || number === null || event === null) return null;
  const trigger = event === 'push' ? `push ${textAt(run, 'head_branch') ?? ''}` : event;
  return { workflow: `${environment['GITHUB_REPOSITORY'] ?? ''}/${path.replace(/@.*$/, '')}`, number, trigger };
};

/** Nothing where the runner does not number its runs. */
export const attemptOf = (environment: Environment, payload: unknown): RunAttempt => {
  const upstream = field(payload, 'workflow_run');
  const order = upstreamOrder(environment, upstream) ?? ownOrder(environment, payload);
  if (order === null) return {};
  // Re-running the upstream run starts this workflow anew, and is as deliberate as re-running this one.
  const attempt = (positive(environment['GITHUB_RUN_ATTEMPT']) ?? 1) + (numberAt(upstream, 'run_attempt') ?? 1) - 1;
  const step = shortHash(['GITHUB_WORKFLOW', 'GITHUB_JOB', 'GITHUB_ACTION'].map((name) => environment[name]).join('/'));
  return { order, attempt, step };
};
