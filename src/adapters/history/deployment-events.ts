// Builds the Kubernetes Events of a release. They are derived from its whole state, so a report that was skipped or a
// run that was killed leaves no gap.

import { computeShortHash, truncateNameWithHash } from '../../base/kube/fencing-tokens.ts';
import type { KubeObject, WriteRequest } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { isPromotedOrPassed } from '../../base/model/outcome.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { formatWeight } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { formatStepSuffix } from '../../report/subject.ts';
import { describeReleasedVersion } from '../../report/versions.ts';
import type { ReleaseRecord } from './release-record.ts';

export interface DeploymentEvent {
  readonly at: Ms;
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

const formatBySuffix = (actor: string | null): string => (actor === null ? '' : ` by ${actor}`);

export const listProgressEvents = (rollout: Rollout): readonly DeploymentEvent[] => {
  const { plan, control } = rollout;
  const { startedAt, steps, finishedAt } = rollout.record;
  const { committedAt } = rollout.promotion;
  const version = describeReleasedVersion(plan);
  const events: DeploymentEvent[] = [];
  const add = (at: Ms, reason: string, message: string): void => {
    events.push({ at, type: 'Normal', reason, message });
  };

  const link = plan.run.url === null ? '' : `: ${plan.run.url}`;
  add(startedAt, 'CanaryStarted', `Release of ${version} started${formatBySuffix(plan.run.actor)}${link}`);
  for (const [index, { weight, verifiedAt }] of steps.entries()) {
    if (verifiedAt === null) continue;
    const traffic = `${formatWeight(weight)}${formatStepSuffix(plan.steps[index] ?? {})}`;
    const step = index < plan.steps.length ? ` (step ${index + 1} of ${plan.steps.length})` : '';
    add(verifiedAt, 'CanaryStep', `Canary weight is ${traffic}${step}`);
  }
  for (const { at, name, sender, rejection } of control.commands)
    if (rejection === null) add(at, 'CanaryCommand', `Command ${name}${formatBySuffix(sender)}`);
  if (committedAt !== null) add(committedAt, 'CanaryPromoting', `Stable is being updated to ${version}`);
  if (rollout.phase === 'left' && finishedAt !== null)
    add(
      rollout.control.paused?.since ?? committedAt ?? finishedAt,
      'CanaryPaused',
      'The rollout waits for resume, promote or abort',
    );
  return events.toSorted((a, b) => a.at - b.at);
};

const OUTCOME_EVENT_REASONS: Readonly<Record<string, string>> = {
  promoted: 'CanaryPromoted',
  passed: 'CanaryPassed',
  'rolled-back': 'CanaryRolledBack',
  aborted: 'CanaryAborted',
};

export const buildOutcomeEvent = (record: ReleaseRecord): DeploymentEvent => ({
  at: Date.parse(record.finishedAt),
  type: isPromotedOrPassed(record.status) ? 'Normal' : 'Warning',
  reason: OUTCOME_EVENT_REASONS[record.status] ?? 'CanaryHalted',
  message: `${record.version || 'Release'} ${record.status} (${record.reasonCode}): ${record.reason}`,
});

const EVENT_KIND = { apiVersion: 'v1', kind: 'Event', plural: 'events' } as const;
const MAX_MESSAGE_LENGTH = 800;
const MAX_NAME_PREFIX_LENGTH = 200;

/**
 * The Event's name follows from its content, so a run that takes over creates no duplicate. The time in the name keeps
 * the Events of one second in order. `kubectl describe` selects by the object's UID, and sorts by `lastTimestamp`.
 */
export const buildEventRequest = (stable: KubeObject, { at, type, reason, message }: DeploymentEvent): WriteRequest => {
  const { name: deployment, namespace = '', uid = '' } = stable.metadata;
  const suffix = `${Math.round(at).toString(16)}${computeShortHash(`${reason} ${message}`)}`;
  const name = `${truncateNameWithHash(deployment, MAX_NAME_PREFIX_LENGTH)}.${suffix}`;
  const timestamp = new Date(at).toISOString().replace(/\.\d+Z$/, 'Z');
  return {
    verb: 'create',
    ref: createObjectRef(EVENT_KIND, namespace, name),
    contentType: 'application/json',
    body: {
      apiVersion: EVENT_KIND.apiVersion,
      kind: EVENT_KIND.kind,
      metadata: { name, namespace },
      involvedObject: { apiVersion: stable.apiVersion, kind: stable.kind, namespace, name: deployment, uid },
      source: { component: 'canary-rollout' },
      type,
      reason,
      message: toSafeSingleLine(message, MAX_MESSAGE_LENGTH),
      firstTimestamp: timestamp,
      lastTimestamp: timestamp,
      count: 1,
    },
  };
};
