import type { Ms } from '../util/units.ts';
import type { ReleaseStatus } from './outcome.ts';
import type { StepMetric } from './rollout.ts';

/** A release's status for notifications, whichever controller runs it. All texts are plain and untrusted. */
export interface Notification {
  readonly facts: ReleaseFacts;
  /** The part of the pull request comment that is visible without expanding anything. */
  readonly headline: NotificationLine;
  readonly blocks: readonly NotificationBlock[];
  /** The release's events, oldest first. */
  readonly events: readonly ReleaseEvent[];
  readonly at: Ms;
}

/**
 * The facts about a release that notifications carry, such as `data.rollout` in a CloudEvent. Users parse them, so
 * fields may be added but never changed or removed. Weights are in percent.
 */
export interface ReleaseFacts {
  readonly id: string;
  readonly namespace: string;
  readonly deployment: string;
  readonly cluster: string | null;
  readonly environment: string | null;
  readonly repository: string | null;
  readonly commit: string | null;
  readonly runUrl: string | null;
  readonly fromImages: readonly string[];
  readonly toImages: readonly string[];
  readonly status: ReleaseStatus | 'running';
  readonly reasonCode: string | null;
  readonly reason: string | null;
  /** The percentage of traffic on the new version, or null if it is unknown. */
  readonly weight: number | null;
  /** The steps that have started. */
  readonly steps: readonly StepFacts[];
  readonly harm: { readonly canaryRequests: number | null; readonly canaryFailures: number | null };
}

export interface StepFacts {
  readonly weight: number;
  readonly observedShare: number | null;
  readonly verdict: string;
  readonly metrics: readonly StepMetric[];
}

export type NotificationLine = readonly TextSpan[];

export interface TextSpan {
  readonly text: string;
  readonly isBold: boolean;
  readonly isCode: boolean;
  readonly url: string | null;
}

export type NotificationBlock =
  | { readonly kind: 'lines'; readonly lines: readonly NotificationLine[] }
  | { readonly kind: 'code'; readonly text: string };

/** An event in the history of a release, such as the start of a step or a rollback. */
export interface ReleaseEvent {
  /** Identifies the event. Every job that works on the release computes the same key. */
  readonly key: string;
  readonly kind:
    | 'started'
    | 'step'
    | 'approval'
    | 'paused'
    | 'access-lost'
    | 'halted'
    | 'promoted'
    | 'passed'
    | 'rolled-back'
    | 'aborted';
  readonly at: Ms;
  readonly text: string;
  /**
   * True if the event needs attention: a rollback, an abort, a halt, lost access, a pending approval, or a pause
   * caused by a cancelled run. False for a rollout that was superseded.
   */
  readonly needsAttention: boolean;
  /** For a `step` event, the step's number (starting at 1) and its weight in percent. */
  readonly step?: { readonly number: number; readonly weight: number };
}

/** A named part of a release's timeline, such as a phase or a step. */
export interface Activity {
  readonly name: string;
  readonly parentName: string | null;
  readonly stepIndex?: number;
}

/**
 * A finished phase, step or other part of a release's timeline. Its start time and its parent's start time
 * (`parentStartedAt`) distinguish it from other parts with the same name.
 */
export interface TimelineSpan extends Activity {
  readonly from: Ms;
  readonly to: Ms;
  readonly parentStartedAt: Ms | null;
}

/** The notification inputs that were set and passed validation, keyed by input name. */
export interface NotifierSettings {
  readonly values: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, readonly (readonly [name: string, value: string])[]>>;
}

export const toPlainTextLine = (line: NotificationLine): string => line.map(({ text }) => text).join('');

/** True if no further event of the release can follow this one. */
export const isFinalReleaseEvent = ({ kind }: ReleaseEvent): boolean =>
  ['promoted', 'passed', 'rolled-back', 'aborted'].includes(kind);

/** True if the release has ended, or is halted and will not continue without a person. */
export const isFinalOrHaltedEvent = (event: ReleaseEvent): boolean =>
  isFinalReleaseEvent(event) || event.kind === 'halted';

export const getReleaseStartTime = ({ events, at }: Notification): Ms => events[0]?.at ?? at;

/** Formats a Deployment's location as `shop/checkout`, or with its cluster as `eu-west/shop/checkout`. */
export const formatQualifiedDeploymentName = ({ cluster, namespace, deployment }: ReleaseFacts): string =>
  cluster === null ? `${namespace}/${deployment}` : `${cluster}/${namespace}/${deployment}`;
