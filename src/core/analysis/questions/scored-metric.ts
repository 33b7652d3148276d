// The types that the scoring of a metric and the wording of its verdict share.

import type { EvidenceStart, EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Doubt, Symptom, SymptomLevel } from '../../../base/model/recheck.ts';
import type { WarmUp } from '../../../base/model/warm-up.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import type { EvidenceSettings } from '../statistics/evidence.ts';
import type { SignalEvidence } from './signal-evidence.ts';
import type { SlowdownState } from './speed/slowdown.ts';

/** What the latency of the newest pods means for a slowdown. */
export interface NewPodAssessment {
  /** True if a slowdown may only hold the weight for now. */
  readonly mayWarmUp: boolean;
  /** True if the pods were slow throughout, so that a slowdown counts at any score. A control then checks it. */
  readonly areSlow: boolean;
  /** Set if the pods that followed a control are slow like the first ones. That is enough for a rollback. */
  readonly repeatedSlowdown?: SymptomLevel;
}

/** The spec and state of one metric, as input to the analysis. */
export interface MetricInput {
  readonly spec: PlannedCounter;
  readonly state: Pick<
    MetricState,
    'streams' | 'step' | 'counts' | 'failuresByPod' | 'latencyProfiles' | 'podHistory' | 'lacksLatencyBound'
  >;
  /** True if the step has too little traffic for `min-requests`, which then applies to the whole rollout instead. */
  readonly hasLowTraffic?: boolean;
  /** The evidence of a preset's further signals. The remaining fields are unset in a forecast or a backtest. */
  readonly signalEvidence?: readonly SignalEvidence[];
  /** For each route that the canary repairs, the share of its requests that only stable fails. */
  readonly repairedShares?: ReadonlyMap<string, number>;
  readonly newPods?: NewPodAssessment;
  readonly warmUp?: WarmUp;
  readonly assessSymptom?: (symptom: Symptom) => SymptomAssessment;
}

/** One of a preset's further signals, with its weight in the metric's evidence score. */
export interface ScoredSignal extends Pick<SignalEvidence, 'signal' | 'evidenceScore' | 'explanation'> {
  readonly scoreWeight: number;
  readonly rollbackScore: number;
  readonly assessment: SymptomAssessment;
}

/** The settings and rollout position that all metrics of one poll share. */
export interface AnalysisContext {
  readonly analysis: PlannedAnalysis;
  readonly versionUnderTest: VersionRole;
  /** The number of steps in the plan, or in the return of traffic to stable. */
  readonly stepCount: number;
  /** The index of the current step. Unset in a forecast or a backtest. */
  readonly step?: number;
  /** The step index under which the canary is analysed with all traffic. Unset in a forecast or a backtest. */
  readonly fullLoadStep?: number;
  /** True if the weight has already been held for the maximum time while waiting for evidence. */
  readonly hasReachedMaxHold: boolean;
  /** True if the current step is the last one, in which `require-evidence` must be satisfied. */
  readonly isLastStep: boolean;
  /** The number of canary pods, used to distinguish one bad pod from a bad version. */
  readonly canaryPods: number;
}

/** `evidenceScore` decides a hold of the weight. `rollbackScore` decides a rollback, and needs `minFailures`. */
export interface ScoredMetric extends MetricInput {
  readonly calibration: Calibration;
  /** The settings of the test with the strongest evidence. */
  readonly evidenceSettings: EvidenceSettings;
  readonly streams: readonly EvidenceStream[];
  /** The test with the strongest evidence of a regression. A latency metric has one test for each bound. */
  readonly strongestStream: EvidenceStream;
  /** The test at the user's `bound`, or else the one with the most failures. */
  readonly mostInformativeStream: EvidenceStream;
  readonly evidenceScore: number;
  readonly rollbackScore: number;
  /** The evidence score without the allowance for bursts. It is 0 unless a large share of requests fails. */
  readonly unadjustedScore: number;
  /** The step from which on the error rate is obviously higher, whatever the evidence score. Null if there is none. */
  readonly obviousFailureStart: EvidenceStart | null;
  /** Whether the error rate or the latency may have another cause than the new version. */
  readonly assessment: SymptomAssessment;
  readonly isMeanLatencyStrongest: boolean;
  /** The further signal that contributes most to the score, or null if the error rate does. */
  readonly strongestSignal: ScoredSignal | null;
  /** The test in which both versions may exceed the user's `ceiling`, which is no reason for a rollback, or null. */
  readonly sharedCeilingStream: EvidenceStream | null;
  /** Null if the metric is not a latency, or if only its buckets are known, as in a backtest. */
  readonly slowdown: SlowdownState | null;
}

export type SymptomAssessment =
  /** The evidence decides, without a recheck. */
  | { readonly kind: 'certain' }
  | { readonly kind: 'doubtful'; readonly doubt: Doubt }
  /** The symptom continued in an earlier recheck, and has not grown since. */
  | { readonly kind: 'explained' }
  /** The symptom has ended, like the short incidents that recur in stable's history. */
  | { readonly kind: 'ended' }
  /** No scrape shows the service's current level yet, or a recurring incident may still end. It only holds the weight. */
  | { readonly kind: 'unmeasured' }
  /** The symptom is too small a part of the service's total for a recheck. A fault grows with the next weight. */
  | { readonly kind: 'too-small' };
