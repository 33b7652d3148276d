import type { Ms } from '../../util/units.ts';
import type { Status } from './outcome.ts';
import type { StepMetric } from './rollout.ts';

/** A release's status for notifications, whichever controller runs it. All texts are plain and untrusted. */
export interface Notification {
  readonly facts: Facts;
  /** What the pull request's comment shows without a click. */
  readonly headline: Line;
  readonly blocks: readonly Block[];
  /** Oldest first. */
  readonly moments: readonly ReleaseEvent[];
  readonly at: Ms;
}

/** Users parse this, as the `data` of events: fields are added, never changed or removed. Weights are percent. */
export interface Facts {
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
  readonly status: Status | 'running';
  readonly reasonCode: string | null;
  readonly reason: string | null;
  /** Of users on the new version; null: not known. */
  readonly weight: number | null;
  /** Those that have begun. */
  readonly steps: readonly StepFacts[];
  readonly harm: { readonly canaryRequests: number | null; readonly canaryFailures: number | null };
}

export interface StepFacts {
  readonly weight: number;
  readonly observedShare: number | null;
  readonly verdict: string;
  readonly metrics: readonly StepMetric[];
}

export type Line = readonly Words[];

export interface Words {
  readonly text: string;
  readonly isBold: boolean;
  readonly isCode: boolean;
  readonly url: string | null;
}

export type Block =
  | { readonly kind: 'lines'; readonly lines: readonly Line[] }
  | { readonly kind: 'code'; readonly text: string };

/** Something that happened once. */
export interface ReleaseEvent {
  /** The same in every job that works on the release. */
  readonly key: string;
  readonly kind: 'started' | 'step' | 'approval' | 'paused' | 'halted' | 'promoted' | 'rolled-back' | 'aborted';
  readonly at: Ms;
  readonly text: string;
  /** Something went back, or a person is needed. */
  readonly calls: boolean;
  /** Of `step`: from 1, and percent. */
  readonly step?: { readonly number: number; readonly weight: number };
}

/** What a release is doing. */
export interface Activity {
  readonly name: string;
  /** The name of the one that it is part of; null: of the release itself. */
  readonly within: string | null;
  /** Its index, where it is a step. */
  readonly step?: number;
}

/** An activity that is over. Its start and that of the one it was part of tell it from others of its name. */
export interface TimelineSpan extends Activity {
  readonly from: Ms;
  readonly to: Ms;
  readonly withinFrom: Ms | null;
}

/** The inputs about receivers that were given and are right, by their names. */
export interface ReceiverSettings {
  readonly values: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, readonly (readonly [name: string, value: string])[]>>;
}

export const plainLine = (line: Line): string => line.map(({ text }) => text).join('');

/** Nothing follows it. */
export const isFinal = ({ kind }: ReleaseEvent): boolean => ['promoted', 'rolled-back', 'aborted'].includes(kind);

/** Nothing follows it by itself. */
export const isEnd = (moment: ReleaseEvent): boolean => isFinal(moment) || moment.kind === 'halted';

export const startOf = ({ moments, at }: Notification): Ms => moments[0]?.at ?? at;

/** `shop/checkout`, or `eu-west/shop/checkout`. */
export const pathOf = ({ cluster, namespace, deployment }: Facts): string =>
  [...(cluster === null ? [] : [cluster]), namespace, deployment].join('/');
